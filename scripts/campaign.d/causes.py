"""What failures have in common: their words, without who, where and how many."""
import re
import signal

LENGTH_MAX = 160
REGION = r"\b[a-z]{2}(?:-[a-z]+)+-\d"
PARTICULARS = [(re.compile(pattern), general) for pattern, general in [
    # Behind these come the evidence and the advice.
    (r"(?s)[;\n].*", ""),
    (rf"{REGION}(?:-[a-z0-9]+)+", "NODE"),
    (REGION, "REGION"),
    (r"\b(?:\w+/)?(?:p\d+\|)?k\d+\b", "KEY"),
    (r"\bKEY(?:, KEY)+", "KEY"),
    (r"\bw\d+\b", "WRITE"),
    (r"-?\b(?=[a-f]*\d)[0-9a-f]{8,}(?:\.\d+)?\b|-?\d+(?:[.,]\d+)*", "N"),
    (r"^(?:(?:NODE|group N)[:,] )+", ""),
]]
FATAL = re.compile(r"^.*(?:Fatal error|Precondition failed).*", re.MULTILINE)
# The innermost frame of a stack that is in Atoll's own sources.
FRAME = re.compile(r"0x[0-9a-f]+ (.+?)(?: \+ \d+)? in \S+ at \S*/Sources/(\S+\.swift)")


def of_failure(text):
    """Of what a check or an invariant said."""
    for pattern, general in PARTICULARS:
        text = pattern.sub(general, text)
    return text.strip()[:LENGTH_MAX]


def of_crash(status, complaints):
    """Of a process that ended in the middle of a seed."""
    if fatal := FATAL.search(complaints):
        return of_failure(fatal[0])
    ending = f"exit status {status}" if status >= 0 else signal.strsignal(-status).lower()
    if frame := FRAME.search(complaints):
        return f"{ending} in {frame[2]}: {frame[1]}"[:LENGTH_MAX]
    return ending


def of_report(report):
    """Of an experiment that did not hold: the first expectation that is to blame."""
    blamed = [f"{line['text']} is {line['result']}" for line in report.get("expectations") or []
              if line["result"] == report["verdict"]]
    return f"{report['name']}: {blamed[0] if blamed else of_failure(report['reason'])}"
