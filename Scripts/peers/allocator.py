"""Tunes glibc's allocator for PyTorch, whose large tensors otherwise get new pages from the system each time."""

import ctypes
import platform

M_TRIM_THRESHOLD = -1
M_MMAP_MAX = -4


def keep_freed_memory() -> None:
    """Lets this process use freed memory again, which saves time and raises its peak. Other C libraries have no such setting."""
    if platform.libc_ver()[0] == "glibc":
        mallopt = ctypes.CDLL(None).mallopt
        if not (mallopt(M_MMAP_MAX, 0) and mallopt(M_TRIM_THRESHOLD, -1)):
            raise OSError("glibc's mallopt refused to keep freed memory")
