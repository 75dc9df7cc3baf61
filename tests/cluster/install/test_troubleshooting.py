"""Each message of Caisson that the page on troubleshooting quotes is still in the source.

A message is code in bold. One that is followed by a parenthesis is another program's. Words in capitals and `...` stand
for what varies; the pieces between them must be in one file."""
import re

import caisson

PAGE = caisson.ROOT / "docs" / "operate" / "troubleshooting.md"
PARTS = ("base", "cli", "node", "promotion", "raft", "store")


def sources():
    """Returns the text of each file, without comments, and with adjacent string literals joined."""
    paths = [path for part in PARTS for path in (caisson.ROOT / part).rglob("*") if path.suffix in (".c", ".h", ".js")]
    return [re.sub(r'"\s+"', "", re.sub(r"(?<!\S)/\* .*?\*/", "", path.read_text(), flags=re.S)) for path in paths]


def exists(message, texts):
    pieces = [piece.strip() for piece in re.split(r"\b[A-Z]+\b|\.\.\.", message)]
    return any(all(piece in text for piece in pieces) for text in texts)


def test_quoted_messages_are_in_the_source():
    messages, texts = re.findall(r"\*\*`([^`]+)`\*\*(?! \()", PAGE.read_text()), sources()
    assert len(messages) > 40
    assert not exists("the quota of PATTERN is a riddle", texts)
    assert [message for message in messages if not exists(message, texts)] == []
