"""Draws the tiny images in Fixtures/, and records in pillow.json the pixels that Pillow decodes from them and computes when it resizes.

Needs Pillow 13: pip install pillow
"""

import functools
import io
import json
import struct
import zlib
from collections.abc import Iterator
from pathlib import Path

from PIL import Image, ImageOps

FOLDER = Path(__file__).parent / "Fixtures"
# Neither side is a multiple of a block of JPEG or WebP.
WIDTH, HEIGHT = 21, 13
XMP = b'<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:Description tiff:Orientation="8"/></x:xmpmeta>'
XMP_ELEMENT = b'<x:xmpmeta xmlns:x="adobe:ns:meta/"><tiff:Orientation>3</tiff:Orientation></x:xmpmeta>'
# The size of the noise, the new size, and the size of the central crop.
RESIZINGS = [
    ((97, 61), (32, 20), (32, 20)),
    ((61, 97), (37, 59), (32, 32)),
    ((23, 17), (70, 51), (33, 40)),
    ((40, 200), (16, 16), (16, 16)),
    ((40, 200), (24, 120), (17, 18)),
    ((50, 56), (40, 36), (40, 36)),
    ((50, 57), (40, 36), (40, 36)),
    ((64, 48), (64, 21), (64, 21)),
    ((64, 48), (21, 48), (21, 48)),
    ((30, 20), (30, 20), (15, 25)),
    ((30, 20), (11, 9), (16, 4)),
    ((300, 33), (1, 1), (1, 1)),
    ((1, 1), (19, 3), (19, 3)),
    ((1, 300), (20, 6000), (20, 20)),
]

Files = Iterator[tuple[str, bytes]]


def noise(count: int) -> bytes:
    """The same values as `RGBImage.noise` in the tests."""
    return bytes((index * index * 2654435761 >> 16) & 255 for index in range(count))


def drawing(mode: str = "RGB") -> Image.Image:
    """Gradients with a sharp edge, which every rotation and reflection changes."""
    values = [(12 * x, 19 * y, 255 if x > 2 * y + 3 else 20, (40 * x + 7 * y) % 256) for y in range(HEIGHT) for x in range(WIDTH)]
    channels = bytes(value for pixel in values for value in pixel)
    return Image.frombytes("CMYK" if mode == "CMYK" else "RGBA", (WIDTH, HEIGHT), channels).convert(mode)


def saved(image: Image.Image, file_format: str, **options: object) -> bytes:
    file = io.BytesIO()
    image.save(file, file_format, **options)
    return file.getvalue()


def exif(orientation: int, order: str = ">", field_type: int = 3) -> bytes:
    """A TIFF structure with the camera's make and the orientation, as a SHORT (3) or a LONG (4)."""
    header = (b"MM" if order == ">" else b"II") + struct.pack(f"{order}HIH", 42, 8, 2)
    make = struct.pack(f"{order}HHI4s", 0x010F, 2, 4, b"Toy")
    value = struct.pack(f"{order}HHI" + ("H2x" if field_type == 3 else "I"), 0x0112, field_type, 1, orientation)
    return b"Exif\0\0" + header + make + value + bytes(4)


def jpeg_files() -> Files:
    for name, subsampling in [("444", 0), ("422", 1), ("420", 2)]:
        yield f"subsampling-{name}", saved(drawing(), "JPEG", subsampling=subsampling)
    yield "progressive", saved(drawing(), "JPEG", progressive=True)
    yield "restarts", saved(drawing(), "JPEG", subsampling=0, restart_marker_blocks=1)
    yield "grey", saved(drawing("L"), "JPEG")
    yield "rgb", saved(drawing(), "JPEG", keep_rgb=True)
    cmyk = saved(drawing("CMYK"), "JPEG")
    yield "cmyk", cmyk
    transform = cmyk.index(b"Adobe") + 11
    yield "ycck", cmyk[:transform] + b"\2" + cmyk[transform + 1 :]
    yield "two-pictures", saved(drawing(), "MPO", save_all=True, append_images=[drawing().rotate(180)])
    plain = saved(drawing(), "JPEG", optimize=True)
    yield "stray-bytes", plain.replace(b"\xff\xc0", b"\0\1\2\xff\xff\xc0", 1) + b"trailing bytes"
    yield "long-orientation", saved(drawing(), "JPEG", optimize=True, exif=exif(6, "<", field_type=4))
    yield "invalid-orientation", saved(drawing(), "JPEG", optimize=True, exif=exif(9))
    yield "invalid-exif", saved(drawing(), "JPEG", optimize=True, exif=exif(6)[:20])
    yield "xmp", saved(drawing(), "JPEG", optimize=True, xmp=XMP)
    yield "exif-and-xmp", saved(drawing(), "JPEG", optimize=True, exif=exif(1), xmp=XMP)


def png_chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def noise_png(depth: int, colour_type: int, interlaced: bool = False, before: bytes = b"", after: bytes = b"") -> bytes:
    """Noise in a form that Pillow cannot write, with chunks before and after the pixels."""
    width, height, channels = 9, 6, {0: 1, 2: 3, 3: 1, 4: 2, 6: 4}[colour_type]
    # The first column and row of each pass, and its steps.
    adam7 = [(0, 0, 8, 8), (4, 0, 8, 8), (0, 4, 4, 8), (2, 0, 4, 4), (0, 2, 2, 4), (1, 0, 2, 2), (0, 1, 1, 2)]
    rows = b""
    for left, top, right, down in adam7 if interlaced else [(0, 0, 1, 1)]:
        size = (len(range(left, width, right)) * channels * depth + 7) // 8
        for _ in range(top, height, down):
            rows += b"\0" + noise(len(rows) + size)[-size:]
    header = png_chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, depth, colour_type, 0, 0, interlaced))
    return b"\x89PNG\r\n\x1a\n" + header + before + png_chunk(b"IDAT", zlib.compress(rows)) + after + png_chunk(b"IEND", b"")


def png_files() -> Files:
    for name, mode in [("rgb", "RGB"), ("alpha", "RGBA"), ("grey", "L"), ("grey-alpha", "LA"), ("grey-1", "1")]:
        yield name, saved(drawing(mode), "PNG")
    yield "palette-alpha", saved(drawing("RGBA").quantize(16), "PNG")
    yield "transparent-colour", saved(drawing(), "PNG", transparency=(0, 0, 20))
    yield "animated", saved(drawing(), "PNG", save_all=True, append_images=[drawing().rotate(180)])
    yield "grey-16-below-256", saved(drawing("L").convert("I;16"), "PNG")
    for name, depth, colour_type in [("grey-2", 2, 0), ("grey-4", 4, 0), ("grey-alpha-16", 16, 4), ("rgb-16", 16, 2), ("alpha-16", 16, 6)]:
        yield name, noise_png(depth, colour_type)
    yield "interlaced", noise_png(8, 2, interlaced=True)
    yield "grey-16", noise_png(16, 0)
    yield "grey-16-interlaced", noise_png(16, 0, interlaced=True)
    yield "short-palette", noise_png(2, 3, interlaced=True, before=png_chunk(b"PLTE", noise(12)[3:]))
    yield "gamma", noise_png(8, 2, before=png_chunk(b"gAMA", struct.pack(">I", 100_000)))
    yield "exif-at-end", noise_png(8, 2, after=png_chunk(b"eXIf", exif(6)[6:]))
    profile = f"\nexif\n{len(exif(5)):8}\n{exif(5)[:20].hex()}\n{exif(5)[20:].hex()}\n".encode()
    yield "raw-profile", noise_png(8, 2, before=png_chunk(b"zTXt", b"Raw profile type exif\0\0" + zlib.compress(profile)))
    yield "raw-profile-plain", noise_png(8, 2, after=png_chunk(b"tEXt", b"Raw profile type exif\0" + profile))
    yield "xmp", noise_png(8, 2, before=png_chunk(b"iTXt", b"XML:com.adobe.xmp\0\0\0\0\0" + XMP_ELEMENT))
    yield "xmp-compressed", noise_png(8, 2, before=png_chunk(b"iTXt", b"XML:com.adobe.xmp\0\1\0en\0\0" + zlib.compress(XMP)))


def riff_chunk(kind: bytes, data: bytes) -> bytes:
    return kind + struct.pack("<I", len(data)) + data + bytes(len(data) % 2)


def webp_files() -> Files:
    yield "lossy", saved(drawing(), "WEBP")
    yield "lossless", saved(drawing(), "WEBP", lossless=True)
    yield "alpha", saved(drawing("RGBA"), "WEBP")
    yield "lossless-alpha", saved(drawing("RGBA"), "WEBP", lossless=True, exact=True)
    yield "xmp", saved(drawing(), "WEBP", xmp=XMP)
    yield "animated", saved(drawing("RGBA"), "WEBP", save_all=True, append_images=[drawing("RGBA").rotate(180)])

    def fields(*values: int) -> bytes:
        return b"".join(value.to_bytes(3, "little") for value in values)

    canvas = riff_chunk(b"VP8X", b"\2\0\0\0" + fields(WIDTH + 6, HEIGHT + 2)) + riff_chunk(b"ANIM", b"\xff\xff\xff\xff\0\0")
    frame = riff_chunk(b"ANMF", fields(2, 1, WIDTH - 1, HEIGHT - 1, 100) + b"\0" + saved(drawing(), "WEBP")[12:])
    yield "frame-with-offset", riff_chunk(b"RIFF", b"WEBP" + canvas + frame)


def supported_files() -> Files:
    for suffix, file_format, files in [("jpg", "JPEG", jpeg_files()), ("png", "PNG", png_files()), ("webp", "WEBP", webp_files())]:
        for name, file in files:
            yield f"{name}.{suffix}", file
        for orientation in range(1, 9):
            metadata = exif(orientation, "<>"[orientation % 2])
            yield f"orientation-{orientation}.{suffix}", saved(drawing(), file_format, optimize=True, exif=metadata)


def decoded(name: str, file: bytes) -> Image.Image:
    image = ImageOps.exif_transpose(Image.open(io.BytesIO(file)))
    # The one departure from Pillow, which would clamp these values to white.
    if name in ("grey-16.png", "grey-16-interlaced.png"):
        image = Image.frombytes("L", image.size, image.tobytes("raw", "I;16B")[::2])
    return image.convert("RGB")


def summary(image: Image.Image) -> dict[str, int]:
    """The size, and the FNV-1a hash of the pixels."""
    checksum = functools.reduce(lambda state, byte: (state ^ byte) * 16777619 % 2**32, image.tobytes(), 2166136261)
    return {"width": image.width, "height": image.height, "checksum": checksum}


def resizings() -> Iterator[dict[str, object]]:
    for source, size, crop in RESIZINGS:
        for resample in (Image.Resampling.LANCZOS, Image.Resampling.BILINEAR, Image.Resampling.BICUBIC):
            image = Image.frombytes("RGB", source, noise(source[0] * source[1] * 3)).resize(size, resample)
            left, top = (size[0] - crop[0]) // 2, (size[1] - crop[1]) // 2
            cropped = image.crop((left, top, left + crop[0], top + crop[1]))
            yield {"source": source, "size": size, "filter": int(resample), "result": summary(cropped)}


def main() -> None:
    FOLDER.mkdir(exist_ok=True)
    decodings: list[dict[str, object]] = []
    for name, file in supported_files():
        (FOLDER / name).write_bytes(file)
        decodings.append({"file": name, "result": summary(decoded(name, file))})
    for file_format in ("GIF", "TIFF", "BMP", "AVIF", "JPEG2000"):
        (FOLDER / f"unsupported.{file_format.lower()}").write_bytes(saved(drawing().resize((4, 4)), file_format))
    lines = [",\n".join(map(json.dumps, records)) for records in (decodings, list(resizings()))]
    (FOLDER / "pillow.json").write_text(f'{{"decodings": [\n{lines[0]}\n], "resizings": [\n{lines[1]}\n]}}\n')


if __name__ == "__main__":
    main()
