"""Like xds-client.ts, with the client of gRPC in C."""

import collections
import functools
import json
import sys

import grpc


@functools.cache
def channel(service):
    return grpc.secure_channel(f"xds:///{service}", grpc.xds_channel_credentials())


def call(service, method):
    try:
        return channel(service).unary_unary(f"/products.v1.Products/{method}")(b"", timeout=14)[2:].decode()
    except grpc.RpcError as error:
        return error.code().name


for line in sys.stdin:
    service, method, count = line.split()
    print(json.dumps(collections.Counter(call(service, method) for _ in range(int(count)))), flush=True)
