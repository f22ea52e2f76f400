"""Copies the log into SQLite, each entry exactly once. Start a cluster with `juno up`, then run `python3 follow.py` in the same folder."""
import http.client, json, pathlib, sqlite3, sys, time, urllib.error, urllib.request

# A gateway that needs a token has it in this file.
token_file = pathlib.Path("juno-data/gateway/token")
auth = {"Authorization": f"Bearer {token_file.read_text().strip()}"} if token_file.exists() else {}

db = sqlite3.connect("entries.sqlite")
db.execute("CREATE TABLE IF NOT EXISTS entry (id INTEGER PRIMARY KEY, command TEXT)")
while True:
    (last,) = db.execute("SELECT coalesce(max(id), 0) FROM entry").fetchone()
    url = f"http://localhost:10300/v1/events?from={last + 1}"
    request = urllib.request.Request(url, headers={"Accept": "application/x-ndjson", **auth})
    try:
        for line in urllib.request.urlopen(request, timeout=60):
            entry = json.loads(line)
            if "index" in entry:  # the others show that the connection works
                with db:
                    db.execute("INSERT INTO entry VALUES (?, ?)", (entry["index"], entry["command"]))
                print(entry["index"], entry["command"], flush=True)
    except urllib.error.HTTPError as error:
        if error.code < 500 and error.code not in (408, 429):
            sys.exit(f"The gateway refuses: {error.read().decode()}")
    except (OSError, http.client.HTTPException, ValueError) as error:
        print(f"{error}; trying again", file=sys.stderr)
    time.sleep(1)
