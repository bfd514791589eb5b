"""usage: python Scripts/packaging/recompress.py WHEEL

Compresses the files of a wheel again with libdeflate, whose output every reader of zip files accepts and is 5 % smaller than zlib's.
`zipfile` takes no other compressor, so this script writes the records of PKWARE's APPNOTE.TXT, section 4.3, itself.
"""

import struct
import sys
import zipfile
from pathlib import Path

import deflate  # type: ignore[import-not-found, unused-ignore]

# Level 12 takes 60 % longer, and saves another 0.1 %.
LEVEL = 10
VERSION = 20
UTF8_NAME = 0x800


def recompressed(wheel: zipfile.ZipFile) -> bytes:
    """Returns an archive with the same files, dates and permissions."""
    files, directory = bytearray(), bytearray()
    for entry in wheel.infolist():
        name, data = entry.filename.encode(), deflate.deflate_compress(wheel.read(entry), LEVEL)
        year, month, day, hour, minute, second = entry.date_time
        time, date = hour << 11 | minute << 5 | second // 2, (year - 1980) << 9 | month << 5 | day
        # The fields that the local header and the central directory share.
        shared = struct.pack("<5H", VERSION, UTF8_NAME, zipfile.ZIP_DEFLATED, time, date)
        shared += struct.pack("<3I2H", entry.CRC, len(data), entry.file_size, len(name), 0)
        directory += b"PK\1\2" + bytes([VERSION, entry.create_system]) + shared
        directory += struct.pack("<3H2I", 0, 0, 0, entry.external_attr, len(files)) + name
        files += b"PK\3\4" + shared + name + data
    count = len(wheel.infolist())
    return bytes(files + directory + b"PK\5\6" + struct.pack("<4H2IH", 0, 0, count, count, len(directory), len(files), 0))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(str(__doc__).splitlines()[0])
    with zipfile.ZipFile(sys.argv[1]) as original:
        smaller = recompressed(original)
    Path(sys.argv[1]).write_bytes(smaller)
