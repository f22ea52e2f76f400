"""Copies the log into SQLite, each entry exactly once. Start a cluster with `juno up`, then run `python3 follow.py`."""
import json, sqlite3, time, urllib.request

db = sqlite3.connect("entries.sqlite")
db.execute("CREATE TABLE IF NOT EXISTS entry (id INTEGER PRIMARY KEY, command TEXT)")
while True:
    (last,) = db.execute("SELECT coalesce(max(id), 0) FROM entry").fetchone()
    url = f"http://localhost:10300/v1/events?from={last + 1}"
    request = urllib.request.Request(url, headers={"Accept": "application/x-ndjson"})
    try:
        for line in urllib.request.urlopen(request, timeout=60):
            entry = json.loads(line)
            if "index" in entry:  # the others show that the connection works
                with db:
                    db.execute("INSERT INTO entry VALUES (?, ?)", (entry["index"], entry["command"]))
                print(entry["index"], entry["command"], flush=True)
    except OSError:
        time.sleep(1)
