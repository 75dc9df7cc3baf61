"""The two plots of docs/reference/benchmarks.md, as SVG. They have no background, and only colours of middle
brightness, which show on a light page and on a dark one."""
import html
import math

WIDTH = 860
INK, GRID = "#767f8b", "#767f8b55"
COLOURS = ("#2f81f7", "#d9620f", "#1f9d55", "#b062d9")
BETTER, WORSE = COLOURS[:2]


def text(x, y, words, anchor="start", colour=INK):
    return f'<text x="{x:.0f}" y="{y + 4:.0f}" text-anchor="{anchor}" fill="{colour}">{html.escape(words)}</text>'


def path(points, colour, width=1):
    places = " ".join(f"{x:.1f},{y:.1f}" for x, y in points)
    return f'<polyline points="{places}" fill="none" stroke="{colour}" stroke-width="{width}"/>'


def dot(x, y, colour, is_filled=True):
    return (f'<circle cx="{x:.1f}" cy="{y:.1f}" r="4" fill="{colour if is_filled else "none"}" stroke="{colour}" '
            'stroke-width="2"/>')


def svg(height, parts):
    if not parts:
        height, parts = 30, [text(10, 15, "not measured")]
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
                      f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="13">', *parts, "</svg>\n"])


def ratios(rows):
    """rows: (label, (low, median, high)). The scale is logarithmic: half is as far from 1 as double."""
    if not rows:
        return svg(0, [])
    left, right, top, step = 540, WIDTH - 30, 50, 22
    bottom = top + step * len(rows)
    powers = [math.log2(value) for _, spread in rows for value in spread]
    least, most = min(-1, math.floor(min(powers))), max(1, math.ceil(max(powers)))

    def x_of(ratio):
        return left + (right - left) * (math.log2(ratio) - least) / (most - least)
    parts = [text(left - 15, 15, "benchmark · compared with", "end"),
             text((left + right) / 2, bottom + 30, "ratio: above 1, Caisson is better", "middle")]
    for power in range(least, most + 1):
        x = x_of(2 ** power)
        parts += [path([(x, top - 15), (x, bottom)], GRID if power else INK),
                  text(x, bottom + 10, f"{2 ** power:.3g}", "middle")]
    for number, (label, (low, middle, high)) in enumerate(rows):
        y = top + step * number
        colour = BETTER if middle >= 1 else WORSE
        parts += [text(left - 15, y, label, "end"), path([(x_of(low), y), (x_of(high), y)], colour, 2),
                  dot(x_of(middle), y, colour, colour == BETTER)]
    return svg(bottom + 45, parts)


def panel(left, sizes, curves):
    top, bottom, right = 40, 220, left + 320
    most = math.ceil(2 * max(max(curve) for curve in curves.values()) + 0.01) / 2

    def y_of(ratio):
        return bottom - (bottom - top) * ratio / most
    places = [left + (right - left) * number / (len(sizes) - 1) for number in range(len(sizes))]
    parts = [text(left, 15, f"beside {sizes[0]}: above 1 is better")]
    parts += [text(x, bottom + 15, size, "middle") for x, size in zip(places, sizes)]
    for ratio in sorted({0, 0.5, 1, most}):
        parts += [path([(left, y_of(ratio)), (right, y_of(ratio))], INK if ratio == 1 else GRID),
                  text(left - 10, y_of(ratio), f"{ratio:g}", "end")]
    for number, ((label, curve), colour) in enumerate(zip(curves.items(), COLOURS)):
        points, y = list(zip(places, map(y_of, curve))), bottom + 42 + 18 * number
        parts += [path(points, colour, 2), *(dot(*point, colour) for point in points[1:]),
                  dot(left, y, colour), text(left + 12, y, label)]
    return parts


def growth(panels):
    """panels: (the names of the sizes, {label: a ratio for each size})."""
    return svg(330, [part for number, (sizes, curves) in enumerate(panels)
                     for part in panel(50 + number * WIDTH // 2, sizes, curves)])
