"""Checks that the products without a server compile no part of SwiftNIO. Run it in the repository's root."""

import json
import subprocess
import sys

WITHOUT_SERVER = {"AutodidactCore", "AutodidactTraining"}


def main() -> None:
    """Exits with an error for the first target that brings SwiftNIO into one of those products."""
    description = subprocess.run(["swift", "package", "describe", "--type", "json"], stdout=subprocess.PIPE, check=True).stdout
    package = json.loads(description)
    products = {product["name"]: product["targets"] for product in package["products"]}
    targets = {target["name"]: target for target in package["targets"]}
    for product in sorted(WITHOUT_SERVER):
        pending, seen = set(products[product]), set[str]()
        while pending:
            name = pending.pop()
            seen.add(name)
            if any(dependency.startswith("NIO") for dependency in targets[name].get("product_dependencies", [])):
                sys.exit(f"error: the product {product} must not compile SwiftNIO, but it needs the target {name}")
            pending |= set(targets[name].get("target_dependencies", [])) - seen


if __name__ == "__main__":
    main()
