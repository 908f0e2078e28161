"""The files of one copy. The app's files are in /store/brick/data, plain and under their own names."""

import array
import ctypes
import fcntl
import json
import os
import shutil
import stat
import uuid
from collections.abc import Callable, Iterator

from engine import BRICK, STORE, blame_attribute

DATA = f"{BRICK}/data"
# Serfnode moves the files of a plain volume here.
PLAIN = f"{STORE}/plain"
OUTDATED = f"{STORE}/outdated"
HANDLES = f"{BRICK}/.glusterfs"
ROOT_ID = uuid.UUID(int=1)

LIBC = ctypes.CDLL(None)
GET_FLAGS, SET_FLAGS, SYNC_FLAG = 0x80086601, 0x40086602, 0x8


def read_state() -> dict:
    """All copies of one volume have the same `id`. decide.py has the phases."""
    try:
        with open(f"{STORE}/state.json") as file:
            return json.load(file)
    except FileNotFoundError:
        return {"phase": "empty"}


def write_state(state: dict) -> None:
    with open(f"{STORE}/state.new", "w") as file:
        json.dump(state, file)
        file.flush()
        os.fsync(file.fileno())
    os.rename(f"{STORE}/state.new", f"{STORE}/state.json")
    flush(os.fsync)


def read_beats() -> dict:
    with open(os.open(f"{STORE}/beats.json", os.O_RDONLY | os.O_CREAT)) as file:
        return json.loads(file.read().strip("\0") or '{"beat": 0, "seen": {}}')


def write_beats(beats: dict) -> None:
    """In place, so that it works on a full disk."""
    with open(f"{STORE}/beats.json", "r+b", buffering=0) as file:
        file.write(json.dumps(beats).ljust(512).encode())
        os.fdatasync(file.fileno())


def is_full() -> bool:
    """The engine leaves 1 % free."""
    usage = shutil.disk_usage(STORE)
    return usage.free < usage.total / 100


def set_aside() -> None:
    """Old files are deleted only when the copy is whole again."""
    if os.path.isdir(BRICK):
        os.makedirs(OUTDATED, exist_ok=True)
        os.rename(BRICK, f"{OUTDATED}/{uuid.uuid4()}")


def flush(how: Callable[[int], object] = LIBC.syncfs) -> None:
    folder = os.open(STORE, os.O_RDONLY)
    try:
        if how(folder):
            raise OSError("the disk did not confirm the files")
    finally:
        os.close(folder)


def walk(root: str) -> Iterator[tuple[str, os.stat_result]]:
    """Each folder comes before its content. What vanishes meanwhile is left out."""
    paths = [root]
    while paths:
        path = paths.pop()
        try:
            info = os.lstat(path)
            yield path, info
            if stat.S_ISDIR(info.st_mode):
                paths.extend(f"{path}/{name}" for name in os.listdir(path))
        except (FileNotFoundError, NotADirectoryError):
            continue


def set_synchronous(path: str, is_on: bool | None = None) -> bool:
    """`chattr +S`, which new files inherit. Returns whether it was set before."""
    file = os.open(path, os.O_RDONLY | os.O_NOFOLLOW)
    try:
        flags = array.array("i", [0, 0])
        fcntl.ioctl(file, GET_FLAGS, flags)
        was_on = bool(flags[0] & SYNC_FLAG)
        if is_on is not None and is_on != was_on:
            flags[0] ^= SYNC_FLAG
            fcntl.ioctl(file, SET_FLAGS, flags)
        return was_on
    finally:
        os.close(file)


def has_flags(info: os.stat_result) -> bool:
    return stat.S_ISDIR(info.st_mode) or stat.S_ISREG(info.st_mode)


def make_synchronous() -> None:
    """Without it, a power cut empties closed files, and no copy notices. A move to another host drops the flag."""
    os.makedirs(HANDLES, 0o700, exist_ok=True)
    if set_synchronous(BRICK):
        return
    for path, info in walk(BRICK):
        if path != BRICK and has_flags(info):
            set_synchronous(path, True)
    flush()
    set_synchronous(BRICK, True)


def assert_supported() -> None:
    os.makedirs(f"{STORE}/probe", exist_ok=True)
    try:
        set_synchronous(f"{STORE}/probe", True)
        os.setxattr(f"{STORE}/probe", "trusted.probe", b"1")
        is_supported = set_synchronous(f"{STORE}/probe")
    except OSError:
        is_supported = False
    os.rmdir(f"{STORE}/probe")
    if not is_supported:
        raise OSError("it needs Docker as root, and its volumes on ext4, XFS or Btrfs, where chattr +S works")


def handle(file_id: uuid.UUID) -> str:
    return f"{file_id.hex[:2]}/{file_id.hex[2:4]}/{file_id}"


def add_handle(path: str, file_id: uuid.UUID, is_folder: bool) -> None:
    """The engine finds a file by its id: through a hard link, or for a folder a symbolic one."""
    target = f"{HANDLES}/{handle(file_id)}"
    os.makedirs(os.path.dirname(target), 0o700, exist_ok=True)
    if is_folder:
        parent, name = os.path.split(path)
        parent_id = ROOT_ID if parent == BRICK else uuid.UUID(bytes=os.getxattr(parent, "trusted.gfid"))
        os.symlink(f"../../{handle(parent_id)}/{name}", target)
    else:
        os.link(path, target, follow_symlinks=False)


def remove_marks(path: str) -> None:
    for name in os.listxattr(path, follow_symlinks=False):
        if name.startswith(("trusted.afr.", "trusted.gfid", "trusted.glusterfs.")):
            os.removexattr(path, name, follow_symlinks=False)


def adopt(on_progress: Callable[[int], None]) -> None:
    """Gives each plain file the id and the handle by which the copies know it. It may be interrupted."""
    os.makedirs(BRICK, exist_ok=True)
    if os.path.isdir(PLAIN):
        os.rename(PLAIN, DATA)
    shutil.rmtree(HANDLES, ignore_errors=True)
    linked = set()
    for count, (path, info) in enumerate(walk(DATA)):
        if count % 1000 == 0:
            on_progress(count)
        is_folder = stat.S_ISDIR(info.st_mode)
        if info.st_ino in linked:
            continue
        if info.st_nlink > 1 and not is_folder:
            linked.add(info.st_ino)
        file_id = uuid.uuid4()
        remove_marks(path)
        os.setxattr(path, "trusted.gfid", file_id.bytes, follow_symlinks=False)
        add_handle(path, file_id, is_folder)
    flush()


def release() -> None:
    """Leaves the files in /store/plain as they were before `adopt`. It may be interrupted."""
    write_state({"phase": "released"})
    if os.path.isdir(DATA):
        os.rename(DATA, PLAIN)
    for path, info in walk(PLAIN):
        if has_flags(info):
            set_synchronous(path, False)
        remove_marks(path)
    shutil.rmtree(BRICK, ignore_errors=True)


def count_blames(numbers: list[int], limit: int = 2000) -> dict[str, int]:
    """How many files each of these copies lacks a change of. Beyond `limit` files, it is an estimate."""
    try:
        names = [name for name in os.listdir(f"{HANDLES}/indices/xattrop") if len(name) == 36]
    except FileNotFoundError:
        names = []
    counts = dict.fromkeys(numbers, 0)
    for at, name in enumerate(names):
        # A copy that is not blamed so far may still be, by any of the other files.
        wanted = numbers if at < limit else [number for number in numbers if counts[number] == 0]
        for number in wanted:
            counts[number] += is_blamed(f"{HANDLES}/{handle(uuid.UUID(name))}", number)
    scale = max(1, len(names) / limit)
    return {str(number): round(count * scale) for number, count in counts.items()}


def is_blamed(path: str, number: int) -> bool:
    try:
        info = os.lstat(path)
        is_folder = stat.S_ISLNK(info.st_mode) and info.st_nlink == 1
        return any(os.getxattr(path, blame_attribute(number), follow_symlinks=is_folder))
    except OSError:
        return False


def describe(path: str) -> list[int] | None:
    """The type and size of a file below `data`, which equal copies agree on."""
    try:
        return summarize(os.lstat(f"{DATA}{path}"))
    except (FileNotFoundError, NotADirectoryError):
        return None


def summarize(info: os.stat_result) -> list[int]:
    return [stat.S_IFMT(info.st_mode), info.st_size if stat.S_ISREG(info.st_mode) else 0]
