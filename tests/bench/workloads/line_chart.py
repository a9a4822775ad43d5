"""Draws line charts that share their horizontal axis, as one SVG picture with two columns."""

import math
from typing import NamedTuple

WIDTH, HEIGHT = 440, 230          # of a panel
LEFT, RIGHT, TOP, BOTTOM = 60, 20, 34, 42  # its margins
COLOURS = ("#1f5fa8", "#c45a11")


class Panel(NamedTuple):
    title: str
    lines: dict[str, list[tuple[float, float]]]  # the points of each line, by its label
    highest: float = 0  # The vertical axis reaches at least this far.


def ticks(highest: float) -> list[float]:
    """At most six round numbers, from 0 to at least `highest`."""
    unit = 10.0 ** math.floor(math.log10((highest or 1) / 5))
    step = next(unit * factor for factor in (1, 2, 5, 10) if unit * factor * 6 > highest)
    return [step * number for number in range(max(math.ceil(highest / step), 1) + 1)]


def draw(panel: Panel, x_title: str) -> list[str]:
    points = [point for line in panel.lines.values() for point in line]
    x_ticks, y_ticks = ticks(max(x for x, _ in points)), ticks(max(panel.highest, *(y for _, y in points)))

    def left(x: float) -> float:
        return round(LEFT + x / x_ticks[-1] * (WIDTH - LEFT - RIGHT), 1)

    def top(y: float) -> float:
        return round(HEIGHT - BOTTOM - y / y_ticks[-1] * (HEIGHT - TOP - BOTTOM), 1)

    labels = " ".join(f'<tspan fill="{colour}">{label}</tspan>' for label, colour in zip(panel.lines, COLOURS))
    out = [f'<text x="{LEFT}" y="20"><tspan font-weight="bold">{panel.title}</tspan> {labels}</text>',
           f'<text x="{left(x_ticks[-1] / 2)}" y="{HEIGHT - 8}" text-anchor="middle">{x_title}</text>']
    for y in y_ticks:
        out += [f'<path d="M{LEFT} {top(y)}H{WIDTH - RIGHT}" stroke="#ddd"/>', f'<text x="{LEFT - 6}" y="{top(y) + 4}" text-anchor="end">{y:,g}</text>']
    out += [f'<text x="{left(x)}" y="{HEIGHT - BOTTOM + 16}" text-anchor="middle">{x:g}</text>' for x in x_ticks]
    for line, colour in zip(panel.lines.values(), COLOURS):
        out.append(f'<polyline fill="none" stroke="{colour}" stroke-width="1.5" points="{" ".join(f"{left(x)},{top(y)}" for x, y in line)}"/>')
    return out


def chart(x_title: str, panels: list[Panel]) -> str:
    size = f'width="{2 * WIDTH}" height="{math.ceil(len(panels) / 2) * HEIGHT}"'
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="12">', f'<rect {size} fill="white"/>']
    for number, panel in enumerate(panels):
        out += [f'<g transform="translate({number % 2 * WIDTH} {number // 2 * HEIGHT})">', *draw(panel, x_title), "</g>"]
    return "\n".join([*out, "</svg>\n"])
