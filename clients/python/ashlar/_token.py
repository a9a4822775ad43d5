"""Computes the token of a key with 64-bit XXH3 and seed 0. Only keys of up to 240 bytes are hashed; longer keys are sent to any node.

The results equal those of libxxhash's XXH3_64bits, which tests/clients/tokens.txt lists.
"""
from __future__ import annotations

from typing import Optional

SECRET = bytes.fromhex(
    "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
    "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
    "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e")
ONE, TWO, THREE, ALL = 0x9E3779B185EBCA87, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9, 2**64 - 1
HASHED_MAX = 240  # the length in bytes of the longest key that is hashed


def number(data: bytes, at: int, size: int = 8) -> int:
    return int.from_bytes(data[at:at + size], "little")


def fold(a: int, b: int) -> int:
    return a * b & ALL ^ a * b >> 64


def mix(data: bytes, at: int, secret: int) -> int:
    return fold(number(data, at) ^ number(SECRET, secret), number(data, at + 8) ^ number(SECRET, secret + 8))


def finish(h: int) -> int:
    h = (h ^ h >> 37) * 0x165667919E3779F9 & ALL
    return h ^ h >> 32


def token(key: bytes) -> Optional[int]:
    size = len(key)
    if size > HASHED_MAX:
        return None
    if size > 128:
        h = finish(size * ONE + sum(mix(key, 16 * i, 16 * i) for i in range(8)) & ALL)
        return finish(h + sum(mix(key, 16 * i, 16 * i - 125) for i in range(8, size // 16)) + mix(key, size - 16, 119) & ALL)
    if size > 16:
        h = size * ONE
        for i in range((size - 1) // 32 + 1):
            h += mix(key, 16 * i, 32 * i) + mix(key, size - 16 * i - 16, 32 * i + 16)
        return finish(h & ALL)
    if size > 8:
        low = number(key, 0) ^ number(SECRET, 24) ^ number(SECRET, 32)
        high = number(key, size - 8) ^ number(SECRET, 40) ^ number(SECRET, 48)
        return finish(size + int.from_bytes(low.to_bytes(8, "little"), "big") + high + fold(low, high) & ALL)
    if size > 3:
        h = (number(key, size - 4, 4) + (number(key, 0, 4) << 32)) ^ number(SECRET, 8) ^ number(SECRET, 16)
        h ^= (h << 49 | h >> 15) & ALL ^ (h << 24 | h >> 40) & ALL
        h = h * 0x9FB21C651E98DF25 & ALL
        h = (h ^ (h >> 35) + size) * 0x9FB21C651E98DF25 & ALL
        return h ^ h >> 28
    if size:
        h = key[0] << 16 | key[size >> 1] << 24 | key[-1] | size << 8
        h ^= number(SECRET, 0, 4) ^ number(SECRET, 4, 4)
    else:
        h = number(SECRET, 56) ^ number(SECRET, 64)
    h = (h ^ h >> 33) * TWO & ALL
    h = (h ^ h >> 29) * THREE & ALL
    return h ^ h >> 32
