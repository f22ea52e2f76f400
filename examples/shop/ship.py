"""The warehouse: ships each paid order, once. It needs only Python's standard library."""

import hashlib
import http.client
import json
import os
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from pathlib import Path

GATEWAY = os.environ.get("GATEWAY", "http://localhost:10300")
# The local gateway has its token in this file, if it needs one. No other gateway may get that token.
LOCAL_FILE = "juno-data/gateway/token"
HAS_LOCAL_TOKEN = "GATEWAY" not in os.environ and Path(LOCAL_FILE).exists()
TOKEN_FILE = os.environ.get("TOKEN_FILE", LOCAL_FILE if HAS_LOCAL_TOKEN else None)


def ask(request: urllib.request.Request) -> dict:
    """Repeats a request until the gateway has decided. A broken connection or a 5xx decides nothing."""
    if TOKEN_FILE is not None:
        request.add_header("Authorization", f"Bearer {Path(TOKEN_FILE).read_text().strip()}")
    while True:
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                if answer.status == 200:
                    return json.load(answer)
        except urllib.error.HTTPError as error:
            if error.code < 500 and error.code != 429:
                raise RuntimeError(error.read().decode()) from error
        except (OSError, http.client.HTTPException) as error:
            print(f"{GATEWAY}: {error}; trying again")
        time.sleep(1)


def get(path: str, **query: str) -> dict:
    return ask(urllib.request.Request(f"{GATEWAY}{path}?{urllib.parse.urlencode(query)}"))


def call(command: str, args: dict, key: str) -> dict:
    """With the same key, the command takes effect once."""
    body = json.dumps({"call": {"module": "shop", "command": command, "args": args}}).encode()
    return ask(urllib.request.Request(f"{GATEWAY}/v1/commands?wait=30", body, {"Idempotency-Key": key}))


def paid_orders(seller: str) -> Iterator[dict]:
    query = {"key": json.dumps([seller]), "where": json.dumps({"state": "Paid"})}
    while True:
        page = get("/v1/tables/shop.orders", **query)
        yield from page["rows"]
        if page["next"] is None:
            return
        query["after"] = page["next"]


def main() -> None:
    # `juno up` gives the gateway the last client's key.
    public_key = bytes.fromhex(get("/v1/genesis")["clients"][-1]["publicKey"])
    seller = f"key:{hashlib.sha256(public_key).hexdigest()}"
    for row in paid_orders(seller):
        order = row["key"][1]
        key = f"ship {hashlib.sha256(order.encode()).hexdigest()}"
        result = call("ship", {"seller": seller, "order": order}, key)
        print(f"Shipped {row['value']['item']} at index {result['index']}")


if __name__ == "__main__":
    main()
