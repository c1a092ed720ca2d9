import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeHost } from 'flotilla/engine';
import {
	authorityId,
	newAuthority,
	newPrivateKey,
	publicKeyOf,
	signLeaf,
} from '../identity/certificates.ts';
import { TrustStore } from '../identity/trust-store.ts';
import { removeEndedPods } from './cluster-sync.ts';
import { ControlState } from './control-state.ts';
import { accountIn, servicesOf } from './kubernetes.ts';
import { Roster } from './roster.ts';

const policy = { domain: 'shop.internal', allow: [], external: ['orders', 'products'] };
const publicKey = publicKeyOf(newPrivateKey());

function open() {
	const time = { nowMs: 0 };
	const host = nodeHost();
	const clock = { ...host.clock, monotonicMs: () => time.nowMs, wallMs: () => 1.8e12 + time.nowMs };
	const state = new ControlState({
		host: { ...host, clock },
		policy,
		contracts: [],
		certificateMs: 86_400_000,
	});
	const trust = new TrustStore(policy.domain, clock);
	trust.trustOnly(state.snapshot.authorities);
	return { state, time, trust };
}

test('a join token gives one key a certificate for its services, within ten minutes', () => {
	const { state, time, trust } = open();
	const [token, late] = [state.newToken(['orders', 'products']), state.newToken(['orders'])];
	time.nowMs = 599_000;
	assert.throws(() => state.join(token, 'no key'), { code: 'FLOTILLA_INPUT_INVALID' });
	// The point at infinity can be read, but not written.
	const infinity = 'MBkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDAgAA';
	const pem = `-----BEGIN PUBLIC KEY-----\n${infinity}\n-----END PUBLIC KEY-----`;
	assert.throws(() => state.join(token, pem), { code: 'FLOTILLA_INPUT_INVALID' });
	const certificate = state.join(token, publicKey);
	const { uri, services, issuedAtMs, expiresAtMs } = trust.identify(certificate);
	assert.match(uri, /^spiffe:\/\/shop\.internal\/orders-[0-9a-f]+$/);
	assert.deepEqual([services, expiresAtMs - issuedAtMs], [['orders', 'products'], 86_400_000]);
	assert.equal(state.join(token, publicKey), certificate);
	assert.throws(() => state.join(token, publicKeyOf(newPrivateKey())), /used by another process/);
	time.nowMs = 600_000;
	assert.throws(() => state.join(late, publicKey), /older than 10 minutes/);
	assert.throws(() => state.newToken(['order']), /Did you mean 'orders'/);
	assert.throws(() => state.setPolicy({ ...policy, domain: 'other' }), /signs for shop.internal/);
});

test('a process lets others join with its own services, and its removal removes them', () => {
	const { state, trust } = open();
	const joined = (token: string) => trust.identify(state.join(token, publicKey)).name;
	const other = joined(state.newToken(['orders']));
	const supervisor = joined(state.newToken(['orders', 'products']));
	const child = joined(state.delegate(supervisor, ['orders']));
	assert.throws(() => state.delegate(child, ['products']), /names only orders/);
	const thread = joined(state.delegate(child, ['orders']));
	assert.throws(() => state.delegate(thread, ['orders']), /has 2 sponsors/);
	const unused = Array.from({ length: 498 }, () => state.delegate(child, ['orders']));
	assert.throws(() => state.delegate(supervisor, ['orders']), /has let 500 processes join/);
	state.delegate(other, ['orders']);
	assert.equal(state.status.processes.find(({ name }) => name === thread)?.origin, child);

	state.remove(supervisor);
	assert.deepEqual(
		state.status.processes.map(({ name }) => name),
		[other],
	);
	assert.throws(() => joined(unused[0] as string), /is unknown/);
});

test('600 processes may join in a minute, and wrong tokens do not count', () => {
	const { state } = open();
	const token = state.newToken(['orders']);
	for (let count = 0; count < 599; count++) {
		assert.throws(() => state.join('guessed', publicKey), /unknown/);
		assert.throws(() => state.join(token, 'no key'), /P-256/);
	}
	state.admit(['orders'], publicKey);
	assert.throws(() => state.join(token, publicKey), { code: 'FLOTILLA_RATE_LIMITED' });
});

test('a silent process delays a rotation until it is removed, and is then shut out', () => {
	const { state, time, trust } = open();
	const leaf = trust.identify(state.admit(['orders'], publicKey));
	const wait = (): void => {
		for (let minute = 0; minute < 10; minute++, time.nowMs += 60_000) state.tick();
		trust.trustOnly(state.snapshot.authorities);
	};
	state.rotate();
	wait();
	assert.equal(leaf.lapse(), undefined);
	state.remove(leaf.name);
	assert.throws(() => state.renew(leaf.name, publicKey), /was removed/);
	wait();
	assert.match(String(leaf.lapse()), /was replaced/);
});

test('a removed process cannot repeat its join', () => {
	const { state, trust } = open();
	const [token, other] = [state.newToken(['orders']), state.newToken(['orders'])];
	const kept = state.join(other, publicKey);
	state.remove(trust.identify(state.join(token, publicKey)).name);
	assert.throws(() => state.join(token, publicKey), { code: 'FLOTILLA_UNAUTHENTICATED' });
	assert.equal(state.join(other, publicKey), kept);
});

test('a rotation shuts out a removed process, also one that has held up the last rotation', () => {
	const { state, time, trust } = open();
	const wait = (): void => {
		for (let minute = 0; minute < 20; minute++, time.nowMs += 60_000) state.tick();
		trust.trustOnly(state.snapshot.authorities);
	};
	const { name } = trust.identify(state.admit(['orders'], publicKey));
	state.rotate();
	const [joined = assert.fail()] = state.stored.processes;
	const trusts = state.snapshot.authorities.map(authorityId);
	state.report(name, { ...joined, trusts, calls: [], meshTimeMs: 0 });
	wait();
	const leaf = trust.identify(state.renew(name, publicKey));
	state.remove(name);
	state.rotate();
	wait();
	assert.match(String(leaf.lapse()), /was replaced/);
	assert.equal(state.snapshot.authorities.length, 1);
});

test('a certificate needs a trusted authority, one URI, and only names of the domain', () => {
	const { state, trust } = open();
	const { signing } = state.stored.authorities;
	const uri = 'spiffe://shop.internal/a';
	const good = { publicKey, uris: [uri], dnsNames: [], nowMs: 1.8e12, lifeMs: 60_000 };
	for (const [change, message] of [
		[{ uris: [uri, `${uri}2`] }, /2 URIs/],
		[{ uris: ['spiffe://shop.internal.evil/a'] }, /outside of/],
		[{ dnsNames: ['orders.other.internal'] }, /outside of/],
		[{ dnsNames: ['*.shop.internal'] }, /outside of/],
		[{ nowMs: 1.9e12 }, /not valid yet/],
		[{ lifeMs: 0 }, /FLOTILLA_IDENTITY_EXPIRED/],
	] as const) {
		assert.throws(() => trust.identify(signLeaf(signing, { ...good, ...change })), message);
	}
	assert.throws(
		() => trust.identify(signLeaf(newAuthority(policy.domain, 1.8e12), good)),
		/no leaf/,
	);
	assert.throws(() => trust.identify(signing.certificate), /no leaf/);
});

test('a service has 1,000 instances, and silent ones stay only while it has no other', () => {
	const roster = new Roster();
	const process = (port: number) => ({
		name: `orders-${port}`,
		services: ['orders'],
		instance: { serves: ['orders@1'], host: '::1', port },
		revision: 1,
		trusts: [],
		authority: '',
		issuedAtMs: 0,
		expiresAtMs: 0,
		nack: null,
	});
	for (let port = 1; port <= 1_000; port++) roster.heard(process(port), 0);
	assert.throws(() => roster.heard(process(1_001), 0), { code: 'FLOTILLA_OVERLOADED' });
	assert.equal(roster.instances(30_000).length, 1_000);
	roster.heard(process(1_001), 30_000);
	assert.deepEqual(roster.instances(30_000), [process(1_001).instance]);
});

test('a pod needs the namespace and the audience of the mesh', () => {
	const good = {
		authenticated: true,
		audiences: ['shop.internal'],
		user: { username: 'system:serviceaccount:shop:orders' },
	};
	const account = (change: object) => accountIn({ ...good, ...change }, 'shop.internal', 'shop');
	assert.equal(account({}), 'orders');
	for (const change of [
		{ authenticated: false },
		{ audiences: ['api'] },
		{ user: { username: 'system:serviceaccount:shop2:orders' } },
	]) {
		assert.throws(() => account(change), { code: 'FLOTILLA_UNAUTHENTICATED' });
	}
});

test('a pod gets the services of its account, or the one with its name', () => {
	const cluster = { namespace: 'shop', accounts: { back: ['orders', 'products'] } };
	assert.deepEqual(servicesOf('back', cluster), ['orders', 'products']);
	assert.deepEqual(servicesOf('constructor', cluster), ['constructor']);
});

test('a silent process is removed only if its pod has ended', async () => {
	const { state, time } = open();
	const pod = (uid: string, phase = 'Running') => ({ metadata: { uid }, status: { phase } });
	const pods = new Map([
		['cut-off', pod('cut-off')],
		['evicted', pod('evicted', 'Failed')],
		['same-volume', pod('successor')],
		['new-volume', pod('joined-again')],
	]);
	for (const name of ['deleted', ...pods.keys()])
		state.admit(['orders'], publicKey, { pod: { name, uid: name } });
	state.admit(['orders'], publicKey, { pod: { name: 'new-volume', uid: 'joined-again' } });
	state.admit(['orders'], publicKey);
	for (const { pod: _, ...process } of state.stored.processes)
		state.report(process.name, { ...process, calls: [], meshTimeMs: 0 });
	const leftAt = async (nowMs: number) => {
		time.nowMs = nowMs;
		await removeEndedPods(state, async (name) => pods.get(name));
		return state.stored.processes.map((process) => process.pod?.uid);
	};
	assert.equal((await leftAt(29_999)).length, 7);
	assert.deepEqual(await leftAt(30_000), ['cut-off', 'same-volume', 'joined-again', undefined]);
});
