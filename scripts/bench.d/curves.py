"""Curves on logarithmic axes, as SVG: there a power law is a line, and its slope the exponent."""
import math

WIDTH, HEIGHT = 380, 270
LEFT, RIGHT, TOP, BOTTOM = 48, 104, 30, 42
# Okabe and Ito's: told apart with any kind of colour vision.
COLOURS = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"]


def short(number):
    """`10 k`"""
    for unit, name in ((1e9, " G"), (1e6, " M"), (1e3, " k"), (1, "")):
        if number >= unit:
            return f"{number / unit:g}{name}"
    return f"{number:g}"


def label(x, y, words, more=""):
    return f'<text x="{x:.0f}" y="{y:.0f}" {more}>{words}</text>'


def panel(title, across, xs, series):
    """The elements of one chart; `series` has a value for each of `xs`, by name."""
    values = [value for one in series.values() for value in one]
    low, high = math.floor(math.log10(min(values))), math.ceil(math.log10(max(values)))
    right, bottom = WIDTH - RIGHT, HEIGHT - BOTTOM

    def x(value):
        return LEFT + (right - LEFT) * math.log(value / xs[0]) / math.log(xs[-1] / xs[0])

    def y(value):
        return bottom - (bottom - TOP) * (math.log10(value) - low) / max(1, high - low)

    parts = [label(8, 17, title, 'font-weight="bold"'),
             label((LEFT + right) / 2, HEIGHT - 8, across, 'text-anchor="middle"')]
    for line in (10 ** power for power in range(low, high + 1)):
        parts += [f'<path d="M{LEFT} {y(line):.0f}H{right}" stroke="#ddd"/>',
                  label(LEFT - 8, y(line) + 4, short(line), 'text-anchor="end"')]
    parts += [label(x(one), bottom + 17, f"{one:,}", 'text-anchor="middle"') for one in xs]
    taken = -math.inf
    for (name, one), colour in sorted(zip(series.items(), COLOURS), key=lambda pair: -pair[0][1][-1]):
        points = [(f"{x(a):.1f}", f"{y(b):.1f}") for a, b in zip(xs, one)]
        parts.append(f'<polyline points="{" ".join(map(",".join, points))}" fill="none" '
                     f'stroke="{colour}" stroke-width="2"/>')
        parts += [f'<circle cx="{a}" cy="{b}" r="3" fill="{colour}"/>' for a, b in points]
        taken = max(y(one[-1]) + 4, taken + 13)
        parts.append(label(right + 8, taken, name, f'fill="{colour}"'))
    return parts


def drawn(panels):
    """Charts side by side."""
    width = WIDTH * len(panels)
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{HEIGHT}" '
             'font-family="sans-serif" font-size="12" fill="#222">',
             f'<rect width="{width}" height="{HEIGHT}" fill="#fff"/>']
    for place, parts in enumerate(panels):
        lines += [f'<g transform="translate({place * WIDTH})">', *parts, "</g>"]
    return "\n".join(lines + ["</svg>", ""])
