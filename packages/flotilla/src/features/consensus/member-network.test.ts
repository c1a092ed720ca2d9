import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeHost } from '../../node/node-host.ts';
import { frameKind } from '../../transport/frame.ts';
import { connectRaw, enterRaw, type RawPeer, rawToken } from '../../transport/testing-raw-peer.ts';
import { consensusLimits } from './limits.ts';
import { parseAddress } from './member-list.ts';
import { MemberNetwork } from './member-network.ts';
import { freeAddresses } from './testing-group.ts';

/** The port of one member, which serves `report`. */
async function open(opened: AsyncDisposableStack) {
	const members = await freeAddresses([...'abc']);
	const network = await MemberNetwork.open({
		host: nodeHost(),
		token: rawToken,
		member: 'a',
		members,
		telemetry: { log: () => {} },
	});
	opened.defer(() => network.close());
	network.handle('report', () => 'the log');
	return parseAddress(network.addressOf('a'));
}

async function report(peer: RawPeer): Promise<string | undefined> {
	peer.send([frameKind.request, 1, '', 'report']);
	return (await peer.next())?.body;
}

test('the port of a member does not respond to unauthenticated clients', async () => {
	await using opened = new AsyncDisposableStack();
	const attacker = opened.use(await connectRaw(await open(opened)));
	await attacker.next();
	assert.match(String(await report(attacker)), /before the handshake/);
});

test('a party with the token holds only a few connections, and loses its own first', {
	skip: process.platform !== 'linux' && 'needs a second address of the loopback interface',
}, async () => {
	await using opened = new AsyncDisposableStack();
	const address = await open(opened);
	const correct = opened.use(await enterRaw(address));
	const liars: RawPeer[] = [];
	while (liars.length < consensusLimits.connections) {
		liars.push(opened.use(await enterRaw({ ...address, localAddress: '127.0.0.2' })));
	}
	const [oldest, ...rest] = await Promise.all([...liars, correct].map(report));
	assert.deepEqual([oldest, new Set(rest)], [undefined, new Set(['the log'])]);
});
