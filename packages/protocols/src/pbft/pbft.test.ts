import assert from 'node:assert/strict';
import { generateKeyPairSync, hash, sign, verify } from 'node:crypto';
import { test } from 'node:test';
import type { Core, Input } from '../core/core.ts';
import { among, type Filter, Stage } from '../core/testing-stage.ts';
import { limits } from '../limits.ts';
import { Group } from './group.ts';
import type {
	Batch,
	PbftMessage,
	PbftRecord,
	Prepared,
	Statement,
	ViewChange,
} from './messages.ts';
import { pbft } from './pbft.ts';
import type { PbftCall, PbftClientEffects, PbftEffects, PbftParty } from './protocol.ts';

const members = [...'abcd'];
const clients = [...'xy'];
const keys = new Map([...'abcdxy'].map((name) => [name, generateKeyPairSync('ed25519')]));
const keysOf = (name: string) => keys.get(name) ?? assert.fail(name);

function partyOf(self: string): PbftParty {
	return {
		self,
		members,
		tuning: { checkpointBatches: 2 },
		signing: {
			sign: (data) => sign(null, data, keysOf(self).privateKey),
			verify: (signer, data, signature) => verify(null, data, keysOf(signer).publicKey, signature),
			digest: (data) => hash('sha256', data),
		},
	};
}

function signed<const S extends Statement>(member: string, statement: S) {
	return { ...statement, member, signature: new Group(partyOf(member)).sign(statement) };
}

const verifier = new Group(partyOf('a'), clients);
const requestOf = (client: string, text: string, signer = client) =>
	signed(signer, { kind: 'request', client, number: 1, operation: Buffer.from(text) });
const prepareOf = (member: string, view: number, batch: Batch) =>
	signed(member, { kind: 'prepare', view, sequence: 1, digest: verifier.digestOf(batch) });
const proofOf = (signers: string, view: number, batch: Batch): Prepared => {
	const signatures = [...signers].map((member) => prepareOf(member, view, batch));
	return { view, sequence: 1, batch, signatures };
};
const START = { sequence: 0, digest: '', signatures: [] };
const changeOf = (member: string, view: number, more: Partial<ViewChange> = {}) =>
	signed(member, { view, stable: START, prepared: [], ...more, kind: 'view-change' });

type Out = PbftEffects | PbftClientEffects;

/** Four members of a replicated state machine that appends to a string, and two clients. */
function groupOf() {
	const texts: Record<string, string> = {};
	const stage = new Stage<
		PbftMessage,
		PbftRecord,
		PbftCall,
		Out,
		Core<Input<PbftMessage> | PbftCall, Out>
	>(pbft, (self, records, nowMs) => {
		if (clients.includes(self)) return pbft.createClient(partyOf(self));
		texts[self] = '';
		const save = () => Buffer.from(texts[self] ?? '');
		const load = (state: Uint8Array): void => {
			texts[self] = Buffer.from(state).toString();
		};
		const execute = (operation: Uint8Array) => {
			load(Buffer.concat([save(), operation]));
			return save();
		};
		return pbft.create({
			...partyOf(self),
			clients,
			records,
			nowMs,
			machine: { execute, save, load },
		});
	});
	let number = 0;
	const inject = (from: string, names: string, message: PbftMessage): void => {
		for (const to of names) stage.step(to, { kind: 'message', from, message });
	};
	return Object.assign(stage, {
		texts,
		inject,
		call(client: string, text: string, passes?: Filter<PbftMessage>): void {
			stage.step(client, { kind: 'call', number: ++number, operation: Buffer.from(text) });
			stage.deliver(passes);
		},
		replies: (client: string) =>
			stage
				.of(client)
				.effects.flatMap((one) => ('replies' in one ? one.replies : []))
				.map(({ result }) => Buffer.from(result).toString()),
		/** Lets the primary of a view push a batch into the first place of some members. */
		push(view: number, names: string, batch: Batch): void {
			const prepare = prepareOf(verifier.primaryOf(view), view, batch);
			inject(prepare.member, names, { ...prepare, kind: 'pre-prepare', batch });
			inject(prepare.member, names, { ...prepare, kind: 'commit' });
			stage.deliver(among(names));
		},
	});
}

test('three of four members reply, and keep their state over a restart of all', () => {
	const group = groupOf();
	for (const text of '123') group.call('x', text, among('abcx'));
	for (const name of 'abc') group.restart(name);
	group.call('x', '4', among('abcx'));
	assert.deepEqual(group.replies('x'), ['1', '12', '123', '1234']);
});

test('the requests of one turn share a batch', () => {
	const group = groupOf();
	group.step(
		'a',
		...clients.map((from) => ({ kind: 'message', from, message: requestOf(from, from) }) as const),
	);
	group.deliver();
	assert.equal(group.texts.d, 'xy');
	assert.equal(group.of('d').disk.filter(({ kind }) => kind === 'executed').length, 1);
});

test('a client counts neither a duplicate reply nor one from a non-member', () => {
	const group = groupOf();
	group.call('x', '1', among('x'));
	const reply = { kind: 'reply', client: 'x', number: 1, result: Buffer.from('lie') } as const;
	for (const from of 'aay') group.inject(from, 'x', reply);
	assert.deepEqual(group.replies('x'), []);
});

test('a member that restarts votes for no second batch in one place', () => {
	for (const isSynced of [true, false]) {
		const group = groupOf();
		if (!isSynced) group.stall('c');
		group.push(0, 'bc', [requestOf('x', '1')]);
		group.restart('c');
		group.push(0, 'cd', [requestOf('y', '2')]);
		assert.deepEqual([group.texts.b, group.texts.d], isSynced ? ['1', ''] : ['', '2']);
	}
});

test('a primary cannot make up a request', () => {
	const group = groupOf();
	group.push(0, 'bcd', [requestOf('x', 'forged', 'a')]);
	group.push(0, 'bcd', [requestOf('a', 'no client')]);
	group.push(0, 'bcd', [requestOf('x', 'real')]);
	assert.equal(group.texts.b, 'real');
});

test('a primary cannot fill a batch with the requests of one client', () => {
	const group = groupOf();
	group.push(0, 'bcd', [requestOf('x', '1'), requestOf('x', '2')]);
	assert.equal(group.texts.b, '');
});

test('a liar cannot make a member build long lists, or keep long digests and signatures', () => {
	const request = requestOf('x', '1');
	const prepare = prepareOf('a', 0, []);
	const proof = proofOf('a', 0, []);
	const change = changeOf('a', 1);
	const many = <T>(count: number, item: T): T[] => Array(count).fill(item);
	const bounds: [number, (count: number) => PbftMessage][] = [
		[64, (count) => ({ kind: 'executed', sequence: 1, batch: many(count, request) })],
		[128, (count) => ({ ...change, prepared: many(count, proof) })],
		[7, (count) => ({ ...change, stable: { ...START, signatures: many(count, prepare) } })],
		[7, (count) => ({ ...change, kind: 'new-view', changes: many(count, change) })],
		[
			8_192,
			(count) => ({ ...prepare, kind: 'pre-prepare', batch: [], signature: Buffer.alloc(count) }),
		],
		...(['prepare', 'commit', 'checkpoint'] as const).map((kind): (typeof bounds)[number] => [
			256,
			(count) => ({ ...prepare, kind, digest: 'f'.repeat(count) }),
		]),
	];
	for (const [most, messageOf] of bounds) {
		pbft.messages.decode(pbft.messages.encode(messageOf(most)));
		assert.throws(
			() => pbft.messages.decode(pbft.messages.encode(messageOf(most + 1))),
			RangeError,
		);
	}
	for (const tuning of [{ batchRequests: 65 }, { checkpointBatches: 65 }]) {
		assert.throws(() => pbft.createClient({ ...partyOf('x'), tuning }), /at most 64/);
	}
});

test('a new primary cannot replace a committed batch', () => {
	const group = groupOf();
	group.call('x', '1', ({ to, message }) => message.kind !== 'commit' || to === 'a');
	group.wake('cd', 1_000);
	const changes = group
		.deliver(() => false)
		.flatMap(({ to, message }) => (to === 'b' && message.kind === 'view-change' ? message : []));
	group.inject(
		'b',
		'cd',
		signed('b', { kind: 'new-view', view: 1, changes: [...changes, changeOf('b', 1)] }),
	);
	group.push(1, 'cd', [requestOf('y', '2')]);
	assert.partialDeepStrictEqual(group.texts, { a: '1', c: '', d: '' });
});

test('a new view inherits the batch of the latest view', () => {
	const group = groupOf();
	const changes = [...'abc'].map((member, at) =>
		changeOf(member, 2, { prepared: [proofOf('abc', at % 2, [requestOf('x', `view ${at % 2}`)])] }),
	);
	group.inject('c', 'abd', signed('c', { kind: 'new-view', view: 2, changes }));
	group.deliver();
	assert.equal(group.texts.d, 'view 1');
});

test('a new view with any false proof is rejected', () => {
	const batch = [requestOf('x', '1')];
	const proof = proofOf('abc', 0, batch);
	const isTaken = (third: readonly ViewChange[], primary = 'b'): boolean => {
		const changes = [changeOf('c', 1), changeOf('d', 1), ...third];
		return verifier.isNewView(signed(primary, { kind: 'new-view', view: 1, changes }));
	};
	const claiming = (...prepared: Prepared[]) => [changeOf('b', 1, { prepared })];
	assert.ok(isTaken(claiming(proof)));
	assert.ok(!isTaken(claiming(proof), 'a'));
	const lies = {
		'too few changes': [],
		'one change twice': [changeOf('c', 1)],
		'the change of a client': [changeOf('x', 1)],
		'a change to another view': [changeOf('b', 2)],
		'a change without its proofs': [{ ...changeOf('a', 1, { prepared: [proof] }), prepared: [] }],
		'an unproven checkpoint': [changeOf('b', 1, { stable: { ...START, sequence: 2 } })],
		'another batch': claiming({ ...proof, batch: [] }),
		'one signer thrice': claiming(proofOf('bbb', 0, batch)),
		'a proof of the new view': claiming(proofOf('abc', 1, batch)),
		'one proof twice': claiming(proof, proof),
	};
	for (const [lie, third] of Object.entries(lies)) assert.ok(!isTaken(third), lie);
});

test('one member cannot force a view change, and two can', () => {
	const group = groupOf();
	group.inject('d', 'a', changeOf('d', 9));
	assert.partialDeepStrictEqual(group.step('a'), { view: 0 });
	group.inject('c', 'a', changeOf('c', 2));
	assert.partialDeepStrictEqual(group.step('a'), { view: 2 });
});

test('a primary that serves all clients but one is replaced', () => {
	const group = groupOf();
	const censored: Filter<PbftMessage> = ({ to, message }) =>
		to !== 'a' || message.kind !== 'request' || message.client !== 'x';
	group.call('x', '!', censored);
	for (const text of '123') {
		group.call('y', text, censored);
		group.wake('abcd', 400);
	}
	group.deliver(censored);
	assert.deepEqual(group.replies('x'), ['123!']);
});

test('a member whose state differs says so at the next checkpoint', () => {
	const group = groupOf();
	group.call('x', '1');
	group.texts.d = 'other';
	assert.throws(() => group.call('x', '2'), /Is the machine deterministic/);
});

test('invalid groups and calls are named', () => {
	const group = groupOf();
	assert.throws(
		() => pbft.createClient({ ...partyOf('x'), members: [...'abc'] }),
		/4 or 7 members/,
	);
	assert.throws(() => group.call('x', '.'.repeat(limits.operationBytes + 1)), /exceeds 4096 bytes/);
	group.call('x', '.'.repeat(limits.operationBytes));
	assert.equal(group.replies('x').length, 1);
	assert.throws(
		() => group.step('x', { kind: 'call', number: 2, operation: Buffer.of() }),
		/above 2/,
	);
});
