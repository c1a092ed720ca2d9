import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { test } from 'node:test';
import { isFlotillaError } from 'flotilla';
import { ClientAddresses } from './client-address.ts';
import { openTestGateway } from './testing-gateway.ts';

const request = (remoteAddress: string, forwarded?: string): IncomingMessage =>
	({
		socket: { remoteAddress },
		headers: forwarded === undefined ? {} : { 'x-forwarded-for': forwarded },
	}) as never;

test('without trusted proxies, nobody can claim another address', () => {
	const addresses = new ClientAddresses([]);
	assert.equal(addresses.of(request('192.0.2.1', '198.51.100.7')), '192.0.2.1');
	assert.equal(addresses.of(request('::ffff:192.0.2.1')), '192.0.2.1');
});

test('behind proxies, the last address that is no proxy counts', () => {
	const addresses = new ClientAddresses(['10.0.0.0/8', '127.0.0.1', '2001:db8:ffff::/48']);
	for (const [remote, forwarded, address] of [
		['10.1.2.3', '198.51.100.7', '198.51.100.7'],
		['::ffff:10.1.2.3', '203.0.113.9, 198.51.100.7', '198.51.100.7'],
		['127.0.0.1', '198.51.100.7, 10.0.0.1 , 2001:db8:ffff::1', '198.51.100.7'],
		['192.0.2.1', '198.51.100.7', '192.0.2.1'],
		['10.1.2.3', 'unknown', '10.1.2.3'],
		['10.1.2.3', undefined, '10.1.2.3'],
		['10.1.2.3', '10.9.9.9', '10.9.9.9'],
	] as const) {
		assert.equal(addresses.of(request(remote, forwarded)), address);
	}
});

test('all addresses of an IPv6 network count as one', () => {
	for (const [address, network] of [
		['2001:db8:1:2:3:4:5:6', '2001:db8:1:2::/64'],
		['2001:db8::1', '2001:db8:0:0::/64'],
		['2001:db8:1:2::', '2001:db8:1:2::/64'],
		['::1', '0:0:0:0::/64'],
		['1::2:3:4:5:6', '1:0:0:2::/64'],
	] as const) {
		assert.equal(new ClientAddresses([]).of(request(address)), network);
	}
});

test('a connection has the address of its client, unless a proxy opened it', () => {
	const addresses = new ClientAddresses(['10.0.0.0/8']);
	const of = (remoteAddress: string) => addresses.ofConnection({ remoteAddress } as never);
	assert.deepEqual(['192.0.2.1', '::ffff:10.0.0.1'].map(of), ['192.0.2.1', undefined]);
});

test('a proxy that is not an address is rejected', () => {
	for (const proxy of [
		'proxy.example',
		'10.0.0.0/40',
		'10.0.0.0/x',
		'10.0.0.0/',
		'10.0.0.0/8/8',
		'',
	]) {
		assert.throws(
			() => new ClientAddresses([proxy]),
			(error) => isFlotillaError(error, 'FLOTILLA_CONFIGURATION'),
			proxy,
		);
	}
});

test('only an untrusted private address that forwards for others is reported', () => {
	for (const [remote, forwarded, expected] of [
		['192.168.0.9', '198.51.100.7', ['192.168.0.9']],
		['::ffff:172.20.0.9', '198.51.100.7', ['172.20.0.9']],
		['fd00::9', '198.51.100.7', ['fd00::9']],
		['10.0.0.1', '198.51.100.7, 192.168.0.9', ['192.168.0.9']],
		['10.0.0.1', '192.168.0.9', []],
		['10.0.0.1', 'unknown', []],
		['192.168.0.9', undefined, []],
		['203.0.113.9', '198.51.100.7', []],
	] as const) {
		const reported: string[] = [];
		const addresses = new ClientAddresses(['10.0.0.0/8'], (address) => reported.push(address));
		addresses.of(request(remote, forwarded));
		assert.deepEqual(reported, expected, `${remote} for ${forwarded}`);
	}
});

test('the gateway warns once about a proxy that it does not trust', async () => {
	await using gateway = await openTestGateway();
	for (const path of ['/health/live', '/v1/probe/a', '/v1/probe/b']) {
		await gateway.fetch(path, { headers: { 'x-forwarded-for': '198.51.100.7' } });
		const warnings = gateway.logs.filter(({ level }) => level === 'warn');
		assert.equal(warnings.length, 1);
		assert.match(JSON.stringify(warnings), /127\.0\.0\.1.*trustedProxies/);
	}
});
