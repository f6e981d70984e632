"""A FUSE file system that keeps only what POSIX promises when its power fails.

    volatile-disk.py IMAGE MOUNT_POINT SEED

It serves the folder IMAGE from memory, and prints "mounted". A file's contents become durable when the file is
flushed, and its name when its folder is. Each line of input is a JSON object that schedules the power cut:

    steps      how many changes and flushes still begin; 0 cuts the power now
    paths      a regular expression for the paths whose steps count
    survival   the probability that an unflushed sector, truncation or change of a folder reaches the disk anyway

The cut replaces IMAGE with what has survived, and prints a JSON object. From then on, every call hangs.
"""

import errno
import itertools
import json
import os
import random
import re
import shutil
import stat
import sys
import threading
import time

from fusepy import FUSE, FuseOSError, Operations

SECTOR_BYTES = 512
FLUSH_SECONDS_MAX = 0.01
STEPS = {"create", "mkdir", "mknod", "link", "rename", "unlink", "rmdir", "write", "truncate"}
serials = itertools.count(1)


class Inode:
    """Its contents are a dict for a folder, and otherwise bytes. An edit is a function that changes contents."""

    def __init__(self, mode, contents=()):
        self.number, self.mode, self.mtime = next(serials), mode, time.time()
        self.cached = dict(contents) if stat.S_ISDIR(mode) else bytearray(contents)
        self.stored = self.cached.copy()
        self.unflushed = {}

    def edit(self, edit):
        edit(self.cached)
        self.unflushed[next(serials)] = edit
        self.mtime = time.time()

    def store(self, is_chosen):
        for serial in list(filter(is_chosen, self.unflushed)):
            self.unflushed.pop(serial)(self.stored)


def resizing(size):
    def edit(data):
        data[size:] = bytes(max(0, size - len(data)))

    return edit


def writing(offset, part):
    def edit(data):
        data.extend(bytes(max(0, offset - len(data))))
        data[offset : offset + len(part)] = part

    return edit


def naming(added, removed=None):
    def edit(entries):
        entries.pop(removed, None)
        entries.update(added)

    return edit


def load(path):
    mode = os.lstat(path).st_mode
    if stat.S_ISDIR(mode):
        return Inode(mode, {entry.name: load(entry.path) for entry in os.scandir(path)})
    if stat.S_ISLNK(mode):
        return Inode(mode, os.readlink(path).encode())
    if not stat.S_ISREG(mode):
        return Inode(mode)
    with open(path, "rb") as file:
        return Inode(mode, file.read())


def save(inode, path, survives):
    """Writes what is on the disk after a cut, and returns the number of edits that are lost."""
    inode.store(survives)
    lost = len(inode.unflushed)
    inode.unflushed.clear()
    if stat.S_ISDIR(inode.mode):
        os.mkdir(path, inode.mode)
        lost += sum(save(child, os.path.join(path, name), survives) for name, child in inode.stored.items())
    elif stat.S_ISLNK(inode.mode):
        os.symlink(inode.stored.decode(), path)
    else:
        os.mknod(path, inode.mode)
        if inode.stored:
            with open(path, "wb") as file:
                file.write(inode.stored)
    return lost


class VolatileDisk(Operations):
    def __init__(self, image, seed):
        self.image, self.root, self.random = image, load(image), random.Random(seed)
        self.mutex, self.plan = threading.Lock(), None

    def __call__(self, operation, *args):
        if operation in ("fsync", "fsyncdir"):
            return self.flush_slowly(operation, args[0])
        with self.mutex:
            result = super().__call__(operation, *args)
            if operation in STEPS:
                self.count_step(operation, args[0])
            return result

    def flush_slowly(self, operation, path):
        """A flush takes time, so that a server which does not wait for it is caught. It covers no later edit."""
        with self.mutex:
            inode, began = self.find(path), next(serials)
        time.sleep(self.random.uniform(0, FLUSH_SECONDS_MAX))
        with self.mutex:
            self.count_step(operation, path)
            inode.store(lambda serial: serial < began)

    def init(self, _):
        threading.Thread(target=self.read_plans, daemon=True).start()
        print("mounted", flush=True)

    def read_plans(self):
        for line in sys.stdin:
            with self.mutex:
                self.plan = json.loads(line)
                if self.plan["steps"] == 0:
                    self.cut(None)

    def count_step(self, operation, path):
        if self.plan is not None and re.search(self.plan["paths"], path):
            self.plan["steps"] -= 1
            if self.plan["steps"] == 0:
                self.cut(f"{operation} {path}")

    def cut(self, step):
        """Never returns, so the caller keeps the mutex."""
        shutil.rmtree(self.image)
        lost = save(self.root, self.image, lambda _: self.random.random() < self.plan["survival"])
        print(json.dumps({"step": step, "lostEdits": lost}), flush=True)
        threading.Event().wait()

    def find(self, path):
        inode = self.root
        for name in filter(None, path.split("/")):
            if name not in inode.cached:
                raise FuseOSError(errno.ENOENT)
            inode = inode.cached[name]
        return inode

    def add(self, path, inode):
        folder, name = os.path.split(path)
        self.find(folder).edit(naming({name: inode}))

    def getattr(self, path, _=None):
        inode = self.find(path)
        size = len(inode.cached)
        return dict(st_ino=inode.number, st_mode=inode.mode, st_nlink=1, st_size=size, st_mtime=inode.mtime)

    def statfs(self, _):
        return dict(f_bsize=4096, f_frsize=4096, f_blocks=2**24, f_bfree=2**24, f_bavail=2**24, f_namemax=255)

    def readdir(self, path, _):
        return [(name, self.getattr(f"{path}/{name}"), 0) for name in self.find(path).cached]

    def readlink(self, path):
        return self.find(path).cached.decode()

    def read(self, path, size, offset, _):
        return bytes(self.find(path).cached[offset : offset + size])

    def write(self, path, data, offset, _):
        inode = self.find(path)
        for boundary in range(-(offset % SECTOR_BYTES), len(data), SECTOR_BYTES):
            start = max(0, boundary)
            inode.edit(writing(offset + start, data[start : boundary + SECTOR_BYTES]))
        return len(data)

    def truncate(self, path, size, _=None):
        self.find(path).edit(resizing(size))

    def chmod(self, path, mode):
        self.find(path).mode = mode

    def chown(self, *_):
        """All files belong to root."""

    def utimens(self, path, times=None):
        self.find(path).mtime = times[1] if times else time.time()

    def create(self, path, mode, _=None):
        self.add(path, Inode(mode))
        return 0

    mknod = create

    def mkdir(self, path, mode):
        self.add(path, Inode(stat.S_IFDIR | mode))

    def link(self, path, existing):
        self.add(path, self.find(existing))

    def unlink(self, path):
        folder, name = os.path.split(path)
        self.find(folder).edit(naming({}, name))

    def rmdir(self, path):
        if self.find(path).cached:
            raise FuseOSError(errno.ENOTEMPTY)
        self.unlink(path)

    def rename(self, old, new):
        folder, name = os.path.split(new)
        if folder == os.path.dirname(old):
            self.find(folder).edit(naming({name: self.find(old)}, os.path.basename(old)))
        else:
            self.link(new, old)
            self.unlink(old)


FUSE(VolatileDisk(sys.argv[1], sys.argv[3]), sys.argv[2], foreground=True, use_ino=True, big_writes=True)
