"""Django creates its backends again for each request, thread or task. Backends with equal settings share one store through this
registry."""
from __future__ import annotations

import threading
from typing import Any, Callable, Generic, List, Tuple, TypeVar

T = TypeVar("T")


class Shared(Generic[T]):
    """A registry of opened objects by their settings. Settings are compared by value, because they need not be hashable and tests override
    them."""

    def __init__(self) -> None:
        self._opened: List[Tuple[Any, T]] = []
        self._lock = threading.Lock()

    def get(self, settings: Any, create: Callable[[], T]) -> T:
        with self._lock:
            for its_settings, opened in self._opened:
                if its_settings == settings:
                    return opened
            self._opened.append((settings, create()))
            return self._opened[-1][1]
