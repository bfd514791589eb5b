"""Checks that the products without a server compile no part of SwiftNIO, and those for language no target of numbers.

The runtime must also do without the store, the sandbox, the network and the systems.

Run it in the repository's root. With `--targets PRODUCT`, it only prints the targets that a product needs.
"""

import json
import subprocess
import sys

WITHOUT_SERVER = {"AutodidactCore", "AutodidactRuntime", "AutodidactTraining"}
NOT_IN_RUNTIME = {"CSystemSQLite", "Remote", "Sandbox", "Systems"}


def main() -> None:
    """Exits with an error for the first target that brings such a part into one of those products."""
    description = subprocess.run(["swift", "package", "describe", "--type", "json"], stdout=subprocess.PIPE, check=True).stdout
    package = json.loads(description)
    products = {product["name"]: product["targets"] for product in package["products"]}
    targets = {target["name"]: target for target in package["targets"]}

    def needed(product: str) -> list[str]:
        pending, seen = set(products[product]), set[str]()
        while pending:
            name = pending.pop()
            seen.add(name)
            pending |= set(targets[name].get("target_dependencies", [])) - seen
        return sorted(seen)

    if sys.argv[1:2] == ["--targets"]:
        print(*needed(sys.argv[2]), sep="\n")
        return
    for product in sorted(WITHOUT_SERVER | {"Autodidact"}):
        for name in needed(product):
            if name in products["AutodidactNumbers"]:
                sys.exit(f"error: the product {product} must compile no target of numbers, but it needs {name}")
            if product == "AutodidactRuntime" and name in NOT_IN_RUNTIME:
                sys.exit(f"error: the product {product} only answers, but it needs the target {name}")
            needs_nio = any(dependency.startswith("NIO") for dependency in targets[name].get("product_dependencies", []))
            if needs_nio and product in WITHOUT_SERVER:
                sys.exit(f"error: the product {product} must not compile SwiftNIO, but it needs the target {name}")


if __name__ == "__main__":
    main()
