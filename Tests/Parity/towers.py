"""Vision transformers and their preprocessing as transformers computes them.

usage: towers.py make OUT | check OUT | fixture | published OUT

`make` writes small random models with drawn images, their outputs and gradients to OUT/towers, and `fixture` commits them. `published`
does the same, without gradients, for one image and the three real models, which are a download of 2.1 GB; it ends with 3 if that fails.
`TowerParityTests` compares every folder in OUT/towers and saves the encoders; `check` then loads those with transformers.
"""

import argparse
import hashlib
import json
import shutil
import sys
import tempfile
from pathlib import Path
from typing import Any

import torch
import transformers
from huggingface_hub import snapshot_download
from PIL import Image, ImageDraw

FIXTURES = Path(__file__).parent.parent / "ParityTests/Fixtures/towers"
PUBLISHED = ["facebook/dinov2-small", "google/siglip2-base-patch16-224", "HuggingFaceTB/SmolVLM-256M-Instruct"]
FILES = ["config.json", "preprocessor_config.json", "model.safetensors"]

HALVES = {"image_mean": [0.5] * 3, "image_std": [0.5] * 3}
PREPROCESSING = {
    # The crop has other numbers of patches than the model, in both directions, and pixels that fill no patch.
    "dinov2": {
        "image_processor_type": "BitImageProcessor",
        "size": {"shortest_edge": 24},
        "do_center_crop": True,
        "crop_size": {"height": 21, "width": 16},
        "resample": 3,
        "image_mean": [0.485, 0.456, 0.406],
        "image_std": [0.229, 0.224, 0.225],
    },
    "siglip": {"image_processor_type": "SiglipImageProcessor", "size": {"height": 16, "width": 16}, "resample": 2, **HALVES},
    "idefics3": {
        "image_processor_type": "Idefics3ImageProcessor",
        "size": {"longest_edge": 48},
        "max_image_size": {"longest_edge": 16},
        "resample": 1,
        **HALVES,
    },
}


def drawn(width: int, height: int) -> Image.Image:
    """Gradients, shapes and a text; it is not symmetric in any way."""
    pixels = bytes(value for y in range(height) for x in range(width) for value in (255 * x // width, 255 * y // height, 96))
    image = Image.frombytes("RGB", (width, height), pixels)
    draw = ImageDraw.Draw(image)
    draw.ellipse((width // 8, height // 6, width // 2, 2 * height // 3), fill="yellow", outline="black")
    draw.polygon([(width // 2, height - 1), (width - 1, height // 2), (2 * width // 3, height // 4)], fill="navy")
    draw.text((width // 3, height // 10), "Total 12.50", fill="white")
    return image


def random_model(family: str) -> Any:
    sizes = {"hidden_size": 12, "num_hidden_layers": 3, "num_attention_heads": 3, "patch_size": 4}
    vision = {**sizes, "intermediate_size": 20, "image_size": 16}
    text = {"vocab_size": 8, "hidden_size": 8, "intermediate_size": 8, "num_hidden_layers": 1, "num_attention_heads": 1}
    text |= {"pad_token_id": 0, "bos_token_id": 1, "eos_token_id": 2}
    torch.manual_seed(1)
    if family == "dinov2":
        model = transformers.Dinov2Model(transformers.Dinov2Config(**sizes, mlp_ratio=2, image_size=28))
    elif family == "siglip":
        model = transformers.SiglipModel(transformers.SiglipConfig(vision_config=vision, text_config=text))
    else:
        config = transformers.Idefics3Config(vision_config=vision, text_config=text, scale_factor=2, pad_token_id=0, image_token_id=3)
        model = transformers.Idefics3ForConditionalGeneration(config)
    for name, parameter in model.named_parameters():
        parameter.data.normal_(1.0 if "norm" in name and name.endswith("weight") else 0.0, 0.3)
    return model.eval()


def pixel_values(folder: Path, image: Path, tiles_per_edge: int | None, **options: bool) -> torch.Tensor:
    """The tiles of an image, [tiles, 3, height, width], from the processor that uses Pillow."""
    stated = json.loads((folder / "preprocessor_config.json").read_text())
    if tiles_per_edge:
        stated["size"] = {"longest_edge": tiles_per_edge * stated["max_image_size"]["longest_edge"]}
    processor = getattr(transformers, stated["image_processor_type"] + "Pil").from_dict(stated)
    values = processor(images=Image.open(image), return_tensors="pt", **options)["pixel_values"]
    return values.reshape(-1, *values.shape[-3:])


def outputs(model: Any, pixels: torch.Tensor) -> torch.Tensor:
    if model.config.model_type == "dinov2":
        states = model(pixel_values=pixels).last_hidden_state
        return torch.cat([states[:, 0], states[:, 1:].mean(dim=1)], dim=1)
    if model.config.model_type == "idefics3":
        tower = model.base_model
        return tower.connector(tower.vision_model(pixel_values=pixels).last_hidden_state)
    return getattr(model, "vision_model", model)(pixel_values=pixels).pooler_output


def record(folder: Path, model: Any, cases: list[tuple[str, int | None, bool]]) -> None:
    """Writes a digest of each tile of an image, for so many tiles along its longer edge, and the outputs if they are wanted."""
    expected = []
    for name, tiles_per_edge, has_outputs in cases:
        tiles = pixel_values(folder, folder.parent / name, tiles_per_edge, do_rescale=False, do_normalize=False)
        digests = [hashlib.sha256(tile.permute(1, 2, 0).to(torch.uint8).numpy().tobytes()).hexdigest() for tile in tiles]
        case: dict[str, Any] = {"image": name, "tilesPerEdge": tiles_per_edge, "tiles": digests}
        if has_outputs:
            with torch.no_grad():
                values = outputs(model, pixel_values(folder, folder.parent / name, tiles_per_edge))
            case["outputs"] = [round(value, 6) for value in values.flatten().tolist()]
        expected.append(case)
    (folder / "expected.json").write_text(json.dumps(expected) + "\n")


def save_gradients(folder: Path, model: Any, image: Path) -> None:
    """Saves, in the layout of the weights, the gradient of the sum of i · output[i] for an image's last tile; it ruins the model."""
    values = outputs(model, pixel_values(folder, image, None)[-1:]).flatten()
    (values * torch.arange(len(values))).sum().backward()
    for parameter in model.parameters():
        parameter.data = torch.zeros_like(parameter) if parameter.grad is None else parameter.grad
    with tempfile.TemporaryDirectory() as scratch:
        model.save_pretrained(scratch)
        (folder / "gradients").mkdir(exist_ok=True)
        shutil.copyfile(Path(scratch) / "model.safetensors", folder / "gradients/model.safetensors")


def make(root: Path) -> None:
    root.mkdir(parents=True, exist_ok=True)
    sizes = {"wide.png": (67, 41), "tall.png": (30, 101), "small.png": (7, 7), "line.png": (90, 2)}
    for name, size in sizes.items():
        drawn(*size).save(root / name)
    for family, preprocessing in PREPROCESSING.items():
        folder, model = root / family, random_model(family)
        model.save_pretrained(folder)
        (folder / "generation_config.json").unlink(missing_ok=True)
        (folder / "preprocessor_config.json").write_text(json.dumps(preprocessing) + "\n")
        divisions = [None, 1, 2] if family == "idefics3" else [None]
        record(folder, model, [(name, tiles, True) for name in sizes for tiles in divisions])
        save_gradients(folder, model, root / "wide.png")


def published(root: Path) -> None:
    try:
        sources = {name: Path(snapshot_download(name, allow_patterns=FILES)) for name in PUBLISHED}
    except OSError as error:
        print(error, file=sys.stderr)
        sys.exit(3)
    root.mkdir(parents=True, exist_ok=True)
    drawn(641, 427).save(root / "large.png")
    for name, source in sources.items():
        folder = root / Path(name).name
        folder.mkdir()
        for file in FILES:
            shutil.copyfile(source / file, folder / file)
        model = transformers.AutoModel.from_pretrained(folder, dtype=torch.float32)
        # The outputs of all 13 tiles would take a minute.
        is_tower = model.config.model_type == "idefics3"
        record(folder, model, [("large.png", 1, True), ("large.png", None, False)] if is_tower else [("large.png", None, True)])


def check(root: Path) -> None:
    for folder in sorted(path for path in root.iterdir() if path.is_dir()):
        if not (folder / "compared").exists():
            sys.exit(f"error: ParityTests did not compare {folder.name}")
        print((folder / "compared").read_text(), end="")
        if json.loads((folder / "config.json").read_text())["model_type"] == "idefics3":
            continue
        case = json.loads((folder / "expected.json").read_text())[0]
        model, loading = transformers.AutoModel.from_pretrained(folder / "saved", output_loading_info=True)
        if loading["missing_keys"] or loading["unexpected_keys"]:
            sys.exit(f"error: transformers does not load the saved {folder.name} whole: {loading}")
        with torch.no_grad():
            found = outputs(model, pixel_values(folder / "saved", root / case["image"], None)).flatten()
        torch.testing.assert_close(found, torch.tensor(case["outputs"]), atol=1e-5, rtol=1e-5)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["make", "check", "fixture", "published"])
    parser.add_argument("out", type=Path, nargs="?", default=Path())
    arguments = parser.parse_args()
    actions = {"make": make, "fixture": make, "published": published, "check": check}
    actions[arguments.action](FIXTURES if arguments.action == "fixture" else arguments.out / "towers")


if __name__ == "__main__":
    main()
