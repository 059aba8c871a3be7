"""A client that follows docs/reference/clients.md#the-wire-format and uses only the standard library.

Usage: wire_client.py SERVICE.json PEERS.json IDENTITY_FOLDER < calls.json

The input is a list of [channel, columns], with null in place of the client and request ids. Each
call prints a line of JSON. Values have their wire form: records are lists, variants are numbers,
and sets and maps are {"set": ..} and {"map": ..}. Partition keys must be columns or their items.
"""

import json
import secrets
import select
import socket
import ssl
import struct
import sys
import time

INT, OPAQUE = {"kind": "int"}, {"kind": "opaque"}
OPAQUE_KINDS = {
    2: INT,
    3: {"kind": "string"},
    4: {"kind": "list", "item": OPAQUE},
    5: {"kind": "set", "item": OPAQUE},
    6: {"kind": "map", "key": OPAQUE, "value": OPAQUE},
}


def order(value):
    if isinstance(value, bool):
        return (0, value)
    if isinstance(value, int):
        return (1, value)
    if isinstance(value, str):
        return (2, value.encode("utf-16-be"))
    if isinstance(value, list):
        return (3, [order(item) for item in value])
    if value.get("map"):
        return (5, sorted(map(order, value["map"])))
    return (4, sorted(map(order, value.get("set", []))))


def parts_of(type_):
    if type_["kind"] == "tuple":
        return type_["items"]
    types = [field["type"] for field in type_["fields"]]
    return types + [INT] if len(types) == 1 else types


def count(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + count(number >> 7)


def encode(type_, value):
    kind = type_["kind"]
    if kind in ("int", "enum"):
        return struct.pack("<d", value)
    if kind == "bool":
        return bytes([value])
    if kind == "id":
        return struct.pack("<I", value)
    if kind == "string":
        return count(len(value.encode())) + value.encode()
    if kind in ("tuple", "record"):
        return b"".join(map(encode, parts_of(type_), value)) or b"\0"
    if kind == "opaque":
        if isinstance(value, bool):
            return bytes([value])
        tag = {int: 2, str: 3, list: 4}.get(type(value)) or (5 if "set" in value else 6)
        return bytes([tag]) + encode(OPAQUE_KINDS[tag], value)
    items = value if kind == "list" else sorted(value[kind], key=order)
    return count(len(items)) + b"".join(encode(item_of(type_), item) for item in items)


def item_of(type_):
    return type_.get("item") or {"kind": "tuple", "items": [type_["key"], type_["value"]]}


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, size):
        self.at += size
        return self.data[self.at - size : self.at]

    def count(self):
        byte = self.take(1)[0]
        return byte if byte < 128 else byte - 128 + 128 * self.count()

    def value(self, type_):
        kind = type_["kind"]
        if kind in ("int", "enum"):
            return int(struct.unpack("<d", self.take(8))[0])
        if kind == "bool":
            return self.take(1) == b"\1"
        if kind == "id":
            return struct.unpack("<I", self.take(4))[0]
        if kind == "string":
            return self.take(self.count()).decode()
        if kind in ("tuple", "record"):
            self.take(0 if parts_of(type_) else 1)
            return [self.value(part) for part in parts_of(type_)]
        if kind == "opaque":
            tag = self.take(1)[0]
            return tag == 1 if tag < 2 else self.value(OPAQUE_KINDS[tag])
        items = [self.value(item_of(type_)) for _ in range(self.count())]
        return items if kind == "list" else {kind: items}


def text_of(value):
    if isinstance(value, bool):
        return "t" if value else "f"
    if isinstance(value, int):
        return str(value)
    if isinstance(value, str):
        return f'"{len(value.encode("utf-16-le")) // 2}:{value}'
    if isinstance(value, list):
        return "(" + ",".join(map(text_of, value)) + ")"
    if "set" in value:
        return "{" + ",".join(map(text_of, sorted(value["set"], key=order))) + "}"
    entries = sorted(value["map"], key=order)
    return "{" + ",".join(f"{text_of(k)}:{text_of(v)}" for k, v in entries) + "}"


def partition_of(key, partitions):
    if len(key) == 1 and type(key[0]) is int:
        return key[0] % partitions
    h = 0x811C9DC5
    for byte in ",".join(map(text_of, key)).encode():
        h = (h ^ byte) * 0x01000193 % 2**32
    h = (h ^ h >> 16) * 0x85EBCA6B % 2**32
    h = (h ^ h >> 13) * 0xC2B2AE35 % 2**32
    return (h ^ h >> 16) % partitions


def evaluate(expression, columns):
    if expression["kind"] == "component":
        return evaluate(expression["of"], columns)[expression["index"]]
    return columns[expression["name"]]


def value_at(value, path):
    return value_at(value[path[0]], path[1:]) if path else value


class Refused(Exception):
    pass


def send_frame(connection, tag, payload):
    connection.sendall(struct.pack("<IH", len(payload) + 2, tag) + payload)


def read_message(connection):
    def read(size):
        data = b""
        while len(data) < size:
            piece = connection.recv(size - len(data))
            if not piece:
                raise ConnectionError("the node closed the connection")
            data += piece
        return data

    tag, payload = 9, b""
    while tag == 9:
        length, tag = struct.unpack("<IH", read(6))
        payload += read(length - 2)
    if tag == 2:
        raise Refused(json.loads(payload)["reason"])
    return tag, payload


class Client:
    """One client id, with one request at a time."""

    def __init__(self, service, peers, folder, client):
        self.service, self.client, self.last_id, self.member = service, client, 0, 0
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        context.check_hostname = False
        context.load_verify_locations(f"{folder}/ca.crt")
        context.load_cert_chain(f"{folder}/tls.crt", f"{folder}/tls.key")
        sender = {"kind": "client", "role": "client", "first": client, "count": 1}
        sender["token"] = secrets.token_hex(8)
        self.connections = {}
        for name in (node["name"] for node in service["nodes"]):
            host, port = peers["nodes"][name]["address"].rsplit(":", 1)
            connection = context.wrap_socket(socket.create_connection((host.strip("[]"), int(port))))
            assert ("URI", f"urn:compart:node:{name}") in connection.getpeercert()["subjectAltName"]
            hello = {"compart": 3, "plan": service["plan"], "to": name, "from": sender}
            send_frame(connection, 0, json.dumps(hello).encode())
            assert read_message(connection)[0] == 1
            self.connections[name] = connection

    def call(self, name, fact):
        channel = next(each for each in self.service["requests"] if each["name"] == name)
        self.last_id = max(self.last_id + 1, time.time_ns() // 1000)
        for path, value in ((channel["client"], self.client), (channel["id"], self.last_id)):
            if value_at(fact, path) is None:
                value_at(fact, path[:-1])[path[-1]] = value
        columns = dict(zip((column["name"] for column in channel["columns"]), fact))
        key = [evaluate(expression, columns) for expression in channel["key"]]
        payload = b"".join(map(encode, (column["type"] for column in channel["columns"]), fact))
        while True:
            nodes = channel["receivers"][self.member % len(channel["receivers"])]
            node = nodes[partition_of(key, len(nodes))]
            send_frame(self.connections[node], channel["tag"], payload)
            reply = self.await_reply(channel, fact)
            if reply is not None:
                return {"node": node, "reply": reply}
            self.member += 1

    def await_reply(self, channel, fact):
        connections = list(self.connections.values())
        seconds = channel["retryMs"] and channel["retryMs"] / 1000
        while True:
            ready = [each for each in connections if each.pending()]
            ready = ready or select.select(connections, [], [], seconds)[0]
            if not ready:
                return None
            tag, payload = read_message(ready[0])
            reply = next(each for each in self.service["replies"] if each["tag"] == tag)
            reader = Reader(payload[4:])
            values = [reader.value(column["type"]) for column in reply["columns"]]
            assert struct.unpack("<I", payload[:4])[0] == self.client and reader.take(1) == b""

            def holds(condition):
                wanted = condition.get("value")
                if "request" in condition:
                    wanted = value_at(fact, condition["request"])
                return value_at(values, condition["at"]) == wanted

            for completion in channel["until"]:
                if completion["channel"] == reply["name"] and all(map(holds, completion["where"])):
                    return [reply["name"], values[1:]]


def main(service_file, peers_file, folder):
    with open(service_file, encoding="utf-8") as service, open(peers_file, encoding="utf-8") as peers:
        client = Client(json.load(service), json.load(peers), folder, client=5)
    for name, fact in json.load(sys.stdin.buffer):
        try:
            print(json.dumps(client.call(name, fact)))
        except Refused as refused:
            print(json.dumps({"refused": str(refused)}))


if __name__ == "__main__":
    main(*sys.argv[1:])
