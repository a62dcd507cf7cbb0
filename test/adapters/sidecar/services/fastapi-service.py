"""The sample service in FastAPI, run by uvicorn. Usage: fastapi-service.py PORT."""

import asyncio
import hashlib
import json
import sys
import uuid

import uvicorn
from fastapi import FastAPI, Form, Request, Response, WebSocket
from fastapi.responses import JSONResponse, PlainTextResponse, RedirectResponse, StreamingResponse

app = FastAPI()
slots = {}  # For each slot, a map from session id to session.


def sessions(request):
    return slots.setdefault(request.headers.get("gyre-slot"), {})


@app.post("/login")
async def login(request: Request, user: str = Form()):
    key = str(uuid.uuid4())
    sessions(request)[key] = {"user": user, "visits": 0}
    answer = RedirectResponse("/me", status_code=303)
    answer.set_cookie("sid", key, httponly=True)
    return answer


@app.get("/me")
@app.head("/me")
async def me(request: Request):
    session = sessions(request).get(request.cookies.get("sid"))
    if session is None:
        return Response(status_code=401)
    session["visits"] += 1
    answer = JSONResponse({"visit": f"{session['user']} {session['visits']}"})
    answer.set_cookie("seen", "yes")
    answer.set_cookie("theme", "dark")
    return answer


@app.post("/upload")
async def upload(request: Request):
    digest = hashlib.sha256()
    async for part in request.stream():
        digest.update(part)
    return PlainTextResponse(digest.hexdigest(), status_code=201)


@app.get("/stream")
async def stream():
    async def events():
        for i in range(4):
            await asyncio.sleep(0.2)
            yield f"data: {i}\n\n"

    return StreamingResponse(events(), media_type="text/event-stream")


@app.websocket("/socket")
async def socket(client: WebSocket):
    await client.accept(subprotocol="chat")
    while True:
        said = await client.receive()
        if said["type"] == "websocket.disconnect":
            return
        if said.get("text") == "bye":
            return await client.close(4001, "bye")
        if said.get("text") is not None:
            await client.send_text(said["text"])
        else:
            await client.send_bytes(said["bytes"])


@app.get("/healthz")
async def healthz():
    return "well"


@app.post("/slots/release")
async def release(slot: str):
    return slots.pop(slot, {})


@app.post("/slots/acquire")
async def acquire(slot: str, request: Request):
    slots[slot] = json.loads(await request.body() or "{}")


if __name__ == "__main__":
    uvicorn.run(app, host="127.0.0.1", port=int(sys.argv[1]), log_level="warning")
