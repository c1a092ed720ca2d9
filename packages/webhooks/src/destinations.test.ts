// These tests only classify text. They resolve no name and open no socket.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Destinations } from './destinations.ts';

const strict = new Destinations({ allowedNetworks: [], allowHttp: false });
const words = (text: string): string[] => text.trim().split(/\s+/);

test('no address outside the public ranges is allowed', () => {
	const special = words(`
		0.0.0.0 0.1.2.3 10.0.0.1 100.64.0.1 100.127.255.255 127.0.0.1 127.255.255.254 168.63.129.16
		169.254.0.1 172.16.0.0 172.31.255.255 192.0.0.1 192.0.2.1 192.168.0.1 198.18.0.1 224.0.0.1
		240.0.0.1 255.255.255.255 :: ::1 ::7f00:1 ::127.0.0.1 ::ffff:127.0.0.1 ::ffff:a00:1
		::ffff:0:a00:1 64:ff9b::a00:1 64:ff9b:1::1 2001::1 2001:db8::1 2002:7f00:1:: fc00::1 fd00::1
		fe80::1 fe80::1%eth0 fec0::1 ff02::1 4000::1 example.com 1`);
	assert.deepEqual(
		special.filter((address) => strict.allows(address)),
		[],
	);
});

test('the public addresses next to those ranges are allowed', () => {
	const ordinary = words(`
		9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 169.253.255.255 172.15.255.255 172.32.0.0
		192.169.0.0 ::ffff:11.0.0.0 64:ff9b::b00:0 2600::1 2a00::1`);
	assert.deepEqual(
		ordinary.filter((address) => !strict.allows(address)),
		[],
	);
});

test('a URL is rejected in every spelling of a special address', () => {
	const hosts = words(`
		127.0.0.1 127.1 2130706433 0x7f.1 0177.0.0.1 127.0.0.1. %31%32%37.0.0.1 ①②⑦.0.0.1 0 [::1]
		[::ffff:127.0.0.1] [fe80::1] 10.1 localhost LOCALHOST. app.localhost`);
	for (const host of hosts) {
		assert.equal(strict.problemOf(`https://${host}/`), 'The URL must have a public address.', host);
	}
});

test('a URL needs https, a port other than 0 and no credentials', () => {
	const urls = words(`
		hooks.example http://hooks.example file:///a ws://hooks.example https://a:b@hooks.example
		https://hooks.example:0`);
	for (const url of urls) assert.notEqual(strict.problemOf(url), undefined, url);
	assert.equal(strict.problemOf('https://hooks.example:8443/a?b'), undefined);
});

test('an exception allows its network and no other', () => {
	const lenient = new Destinations({
		allowedNetworks: ['10.1.0.0/16', '::1/128'],
		allowHttp: true,
	});
	const addresses = words('10.1.2.3 ::ffff:10.1.2.3 ::1 10.2.0.0 127.0.0.1 ::2');
	assert.deepEqual(
		addresses.filter((address) => lenient.allows(address)),
		addresses.slice(0, 3),
	);
	assert.equal(lenient.problemOf('http://10.1.2.3/'), undefined);
});
