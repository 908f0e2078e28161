"""What the health check prints, and whether it passes."""

import os

last = ""


def report(text: str, is_ready: bool = False) -> None:
    global last
    if text == last:
        return
    # Progress goes to the log only when its words change.
    if [c for c in text if c.isalpha()] != [c for c in last if c.isalpha()]:
        print(text)
    last = text
    with open("/run/report.new", "w") as file:
        file.write(f"{'0' if is_ready else '1'}\n{text}\n")
    os.rename("/run/report.new", "/run/report")
