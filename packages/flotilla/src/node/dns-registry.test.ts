import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';
import { dns } from './dns-registry.ts';

/** The records of a type, as the data of responses (RFC 1035, section 3.2.1). */
type Zone = Readonly<Record<string, readonly Buffer[]>>;

const TYPES: Readonly<Record<number, string>> = { 1: 'A', 28: 'AAAA', 33: 'SRV' };

/** A DNS server that resolves each query from a zone: `A orders.test`. */
async function openDns(opened: AsyncDisposableStack, zone: Zone): Promise<string> {
	const socket = createSocket('udp4');
	opened.defer(() => void socket.close());
	socket.on('message', (query, { address, port }) => {
		const labels: string[] = [];
		let at = 12;
		for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
			labels.push(query.toString('latin1', at + 1, at + 1 + length));
			at += length + 1;
		}
		const type = query.readUInt16BE(at + 1);
		const records = zone[`${TYPES[type]} ${labels.join('.')}`] ?? [];
		const head = Buffer.from(query.subarray(0, 12));
		head.writeUInt16BE(records.length > 0 ? 0x8180 : 0x8183, 2);
		head.writeUInt16BE(records.length, 6);
		head.writeUInt32BE(0, 8);
		const results = records.map((data) => {
			const record = Buffer.alloc(12);
			record.writeUInt16BE(0xc00c, 0);
			record.writeUInt16BE(type, 2);
			record.writeUInt16BE(1, 4);
			record.writeUInt16BE(data.length, 10);
			return Buffer.concat([record, data]);
		});
		socket.send(Buffer.concat([head, query.subarray(12, at + 5), ...results]), port, address);
	});
	socket.bind(0, '127.0.0.1');
	await once(socket, 'listening');
	return `127.0.0.1:${socket.address().port}`;
}

test('instances come from address records, or from service records with their ports', async () => {
	await using opened = new AsyncDisposableStack();
	const name = Buffer.from('\x04node\x04test\x00', 'latin1');
	const server = await openDns(opened, {
		'A orders.test': [Buffer.from([10, 0, 0, 5]), Buffer.from([10, 0, 0, 4])],
		'SRV _transport.test': [Buffer.concat([Buffer.from([0, 0, 0, 9, 0x1c, 0xe8]), name])],
	});
	const found = async (service: string, port?: number) => {
		const at = { servers: [server], ...(port !== undefined && { port }) };
		const registry = dns({ name: (one) => `${one}.test`, ...at });
		const changed = new Promise<void>((resolve) => registry.onChange?.(resolve));
		assert.deepEqual(registry.instancesOf(`${service}@1`), []);
		await changed;
		assert.equal(registry.instancesOf(service), registry.instancesOf(`${service}@2`), 'one list');
		return registry.instancesOf(service);
	};
	assert.deepEqual(await found('orders', 7400), [
		{ host: '10.0.0.4', port: 7400 },
		{ host: '10.0.0.5', port: 7400 },
	]);
	assert.deepEqual(await found('_transport'), [{ host: 'node.test', port: 7400, weight: 9 }]);
});

test('a name is resolved as the system does it, and not by its DNS server alone', async () => {
	// Only the resolver of the system knows this form, and it asks nobody.
	const registry = dns({ name: () => '127.1', port: 7400 });
	registry.instancesOf('orders');
	await new Promise<void>((resolve, reject) => {
		registry.onChange?.(resolve);
		registry.onFailure?.(reject);
	});
	assert.deepEqual(registry.instancesOf('orders'), [{ host: '127.0.0.1', port: 7400 }]);
});

test('a name that DNS does not know is reported, and an impossible port is rejected', async () => {
	await using opened = new AsyncDisposableStack();
	const name = (service: string): string => `${service}.test`;
	const registry = dns({ name, port: 7400, servers: [await openDns(opened, {})] });
	const failed = new Promise<string>((resolve) => registry.onFailure?.(resolve));
	registry.instancesOf('orders@1');
	assert.match(await failed, /ENOTFOUND orders\.test/);
	assert.throws(() => dns({ name, port: 74_000 }), { code: 'FLOTILLA_CONFIGURATION' });
});
