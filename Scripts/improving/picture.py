"""Draws the README's bar chart of the self-teaching benchmark."""

from dataclasses import dataclass
from xml.sax.saxutils import escape

WIDTH = 760
LEFT = 230
PIXELS_PER_POINT = 4.8
BAR = 20
GROUP = 3 * BAR + 22
TOP = 46
# The arms with their colours, in the order of the bars.
ARMS = (("the given answers alone", "#9aa3ad"), ("with self-teaching", "#1f6feb"), ("all answers given", "#d5dae0"))


@dataclass(frozen=True)
class Bars:
    """A setting's scores in percent, one for each arm."""

    title: str
    subtitle: str
    scores: tuple[float, float, float]


def framed(title: str, summary: str, height: int, parts: list[str]) -> str:
    """A picture in SVG, on a white ground so that it can be read on a dark page too."""
    start = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" width="{WIDTH}" height="{height}" role="img"'
        ' font-family="sans-serif" font-size="14" fill="#1f2328">',
        f"<title>{title}</title><desc>{escape(summary)}</desc>",
        f'<rect width="{WIDTH}" height="{height}" fill="#fff"/>',
        f'<text x="12" y="26" font-weight="bold">{title}</text>',
    ]
    return "\n".join([*start, *parts, "</svg>\n"])


def legend(left: int, name: str, colour: str) -> str:
    return f'<rect x="{left}" y="14" width="14" height="14" fill="{colour}"/><text x="{left + 20}" y="26">{name}</text>'


def picture(groups: list[Bars]) -> str:
    """A bar chart in SVG."""
    summary = "; ".join(f"{group.title}: {group.scores[0]:.1f} % to {group.scores[1]:.1f} %" for group in groups)
    parts = [legend(left, name, colour) for left, (name, colour) in zip((LEFT, LEFT + 205, LEFT + 365), ARMS, strict=True)]
    for index, group in enumerate(groups):
        top = TOP + GROUP * index
        parts.append(f'<text x="12" y="{top + 24}" font-weight="bold">{escape(group.title)}</text>')
        parts.append(f'<text x="12" y="{top + 44}">{escape(group.subtitle)}</text>')
        for place, (score, (_, colour)) in enumerate(zip(group.scores, ARMS, strict=True)):
            y = top + BAR * place
            width = PIXELS_PER_POINT * score
            parts.append(f'<rect x="{LEFT}" y="{y}" width="{width:.0f}" height="{BAR - 2}" fill="{colour}"/>')
            parts.append(f'<text x="{LEFT + width + 6:.0f}" y="{y + 14}">{score:.1f} %</text>')
    return framed("Accuracy on test rows", summary, TOP + GROUP * len(groups), parts)
