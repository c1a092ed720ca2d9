// Runs apps, and their supporting processes.

export type { Address, TlsOptions } from './host/network.ts';
export { type Endpoint, type Registry, staticRegistry } from './host/registry.ts';
export { readWhole, writeWhole } from './host/whole-file.ts';
export type { Limits } from './limits.ts';
export { type DnsOptions, dns } from './node/dns-registry.ts';
export { fileRegistry } from './node/file-registry.ts';
export type { CallOrigin, Fleet, Health } from './run/fleet.ts';
export { main } from './run/main.ts';
export { run } from './run/run.ts';
export type { RunOptions, ShardOptions } from './run/run-options.ts';
export type { PeerAddress, Peers, TransportOptions } from './transport/discovery/peers.ts';
