import assert from 'node:assert/strict';
import { test } from 'node:test';
import { among } from '../core/testing-stage.ts';
import { limits } from '../limits.ts';
import { paxos } from '../paxos/paxos.ts';
import { raft } from '../raft/raft.ts';
import type { LogProtocol, Tuning } from './protocol.ts';
import { groupOf, proposal } from './testing-group.ts';

const protocols = [raft, paxos] as readonly LogProtocol<{ readonly kind: string }, unknown>[];

for (const protocol of protocols) {
	const it = (name: string, run: () => void): void => void test(`${protocol.name}: ${name}`, run);
	const ledByA = (names = 'abc', tuning: Partial<Tuning> = {}) => {
		const group = groupOf(protocol, names, tuning);
		group.elect('a');
		return group;
	};

	it('a proposal counts once, and only directly behind its base', () => {
		const group = ledByA();
		group.step('a', proposal('x'), proposal('x'), proposal('rival'), proposal('y', 'x'));
		group.deliver();
		for (const name of 'abc') assert.deepEqual(group.applied(name), ['x', 'y']);
	});

	it('the proposals of one turn share one message to each member', () => {
		const { messages } = ledByA().step('a', proposal('x'), proposal('y', 'x'));
		assert.deepEqual(messages.map(({ to }) => to).sort(), [...'abc']);
	});

	it('an entry is decided when any majority has synced it, and not before', () => {
		for (const [late, never] of [
			['a', 'b'],
			['b', 'a'],
			['b', 'c'],
		] as const) {
			const group = ledByA();
			group.stall(late);
			group.stall(never);
			group.step('a', proposal('x'));
			group.deliver();
			assert.deepEqual(group.applied('a'), []);
			group.sync(late);
			group.deliver();
			assert.deepEqual(group.applied('a'), ['x']);
		}
	});

	it('nobody leads before the votes are synced, its own too', () => {
		for (const [names, slow] of [
			['abc', 'a'],
			['ab', 'b'],
			['a', 'a'],
		] as const) {
			const group = groupOf(protocol, names);
			group.stall(slow);
			group.timeOut('a');
			group.deliver();
			assert.equal(group.status('a').role, 'candidate');
			group.sync(slow);
			group.deliver();
			assert.ok(group.status('a').isWriter);
		}
	});

	it('every member reads, also while all disks stall', () => {
		const group = ledByA();
		for (const name of 'abc') group.stall(name);
		group.step('a', proposal('x'));
		for (const name of 'abc') group.step(name, { kind: 'read', id: name });
		group.deliver();
		for (const name of 'abc') assert.deepEqual(group.readable(name), [{ id: name, index: 1 }]);
	});

	it('a leader without a majority rejects its reads and steps down', () => {
		const group = ledByA();
		group.step('a', { kind: 'read', id: 'r' });
		group.deliver(among('a'));
		group.nowMs += 500;
		assert.equal(group.rejection('a', { kind: 'wake' }), 'no-quorum');
		assert.equal(group.rejection('a', proposal('x')), 'not-leader');
	});

	it('a reply to a heartbeat of an earlier term confirms no read', () => {
		const group = ledByA();
		group.beat('a');
		group.wake('a', 50);
		const old = group.deliver(among('a'));
		group.elect('a');
		group.inFlight.push(...old);
		const replies = group.deliver(({ from }) => from === 'a');
		group.elect('b', among('bc'));
		group.step('a', { kind: 'read', id: 'stale' });
		group.inFlight.push(...replies);
		group.deliver(({ to }) => to === 'a');
		assert.deepEqual(group.readable('a'), []);
	});

	it('a member that cannot hear the leader does not depose it', () => {
		const group = ledByA();
		for (let rounds = 0; rounds < 10; rounds++) {
			group.beat('a', among('ab'));
			group.wake('c', 0);
			group.deliver();
		}
		assert.equal(group.status('c').role, 'pre-candidate');
		group.beat('a');
		assert.partialDeepStrictEqual(group.status('c'), { leader: 'a', term: 1 });
	});

	it('a leader hands over without a timeout, and loses no proposal', () => {
		const group = ledByA();
		group.step('a', proposal('x'), { kind: 'hand-over' });
		assert.equal(group.rejection('a', proposal('y', 'x')), 'busy');
		group.deliver();
		assert.ok(group.status('b').isWriter);
		assert.deepEqual(group.applied('b'), ['x']);
	});

	it('a leader keeps leading if its successor is dead', () => {
		const group = ledByA();
		group.step('a', { kind: 'hand-over' });
		for (let rounds = 0; rounds < 3; rounds++) group.beat('a', among('ac'));
		assert.equal(group.rejection('a', proposal('x')), undefined);
	});

	it('a new member votes only once it has caught up, and replaces a dead one', () => {
		const group = ledByA();
		const membership = () => group.status('a').decided.membership;
		group.step('a', proposal('x'), { kind: 'add', id: 'add', member: 'd' });
		group.beat('a', among('ab'));
		assert.deepEqual(membership(), { voters: [...'abc'], learners: ['d'] });
		assert.equal(group.rejection('a', { kind: 'remove', id: 'remove', member: 'c' }), undefined);
		group.beat('a', among('abd'));
		assert.deepEqual(membership(), { voters: [...'abd'], learners: [] });
		group.elect('d', among('bd'));
		assert.deepEqual(group.applied('d'), ['x']);
	});

	it('a learner counts for no majority and never campaigns', () => {
		const group = ledByA();
		group.step('a', { kind: 'add', id: 'add', member: 'd' });
		group.deliver();
		group.step('a', proposal('x'));
		group.deliver(among('ad'));
		assert.deepEqual(group.applied('a'), []);
		group.timeOut('d');
		assert.deepEqual(group.inFlight, []);
	});

	it('a change waits for the one before it', () => {
		const group = ledByA('abcde');
		group.step('a', { kind: 'remove', id: 'one', member: 'e' });
		assert.equal(group.rejection('a', { kind: 'remove', id: 'two', member: 'd' }), 'busy');
	});

	it('a leader that removes itself hands over', () => {
		const group = ledByA();
		group.step('a', { kind: 'remove', id: 'remove', member: 'a' });
		group.deliver();
		assert.equal(group.status('a').role, 'follower');
		assert.ok(group.status('b').isWriter || group.status('c').isWriter);
	});

	it('a snapshot resumes at the lost piece, and carries head and membership', () => {
		const group = ledByA('abcd', { messageBytes: 10, keptBytes: 1 });
		group.step('a', proposal('x'), { kind: 'remove', id: 'remove', member: 'd' });
		group.deliver(among('abd'));
		const snapshot = { position: group.status('a').decided, sizeBytes: 25, digest: 'digest' };
		assert.ok(group.step('a', { kind: 'snapshot', snapshot }).startsOver);
		const offsets = [false, true, false, false].map((isLost) => {
			const before = group.of('a').effects.length;
			group.beat('a');
			const [request] = group
				.of('a')
				.effects.slice(before)
				.flatMap((one) => one.piecesToLoad);
			assert.ok(request && group.status('a').isSendingSnapshot);
			group.step('a', { kind: 'loaded', request, bytes: new Uint8Array(request.sizeBytes) });
			group.deliver(() => !isLost);
			if (!isLost) group.step('c', { kind: 'stored' });
			return request.offset;
		});
		assert.deepEqual(offsets, [0, 10, 10, 20]);
		assert.deepEqual(group.step('c', { kind: 'snapshot', snapshot }).restore, snapshot);
		assert.deepEqual(group.restart('c').effects[0]?.restore, snapshot);
		group.step('a', proposal('x'), proposal('y', 'x'));
		group.beat('a');
		assert.deepEqual(group.applied('c'), ['y']);
		assert.deepEqual(group.status('c').decided.membership.voters, [...'abc']);
	});

	it('a member that lags a little needs no snapshot', () => {
		const group = ledByA();
		group.step('a', proposal('x'));
		group.deliver(among('ab'));
		const snapshot = { position: group.status('a').decided, sizeBytes: 1, digest: 'digest' };
		group.step('a', { kind: 'snapshot', snapshot });
		group.beat('a');
		assert.deepEqual(group.applied('c'), ['x']);
	});

	it('bytes in flight and undecided bytes are bounded', () => {
		const group = ledByA('abc', { inFlightBytes: 3_000, undecidedBytes: 10_000 });
		const rejections = [...'0123456789X'].map((id) =>
			group.rejection('a', proposal(id, '', 1_000)),
		);
		assert.equal(rejections.indexOf('busy'), 10);
		assert.equal(group.inFlight.filter(({ to }) => to === 'b').length, 3);
		group.deliver();
		assert.equal(group.status('b').decided.index, 11);
	});

	it('proposals, reads and members are rejected beyond their limits', () => {
		const group = ledByA('a');
		assert.equal(group.rejection('a', { kind: 'remove', id: 'r', member: 'a' }), 'invalid-change');
		const additions = [...'bcdefghi'].map((member) => {
			group.deliver(among('a'));
			return group.rejection('a', { kind: 'add', id: member, member });
		});
		assert.equal(additions.indexOf('invalid-change'), limits.members - 1);
		assert.equal(group.rejection('a', proposal('x', '', limits.proposalBytes)), undefined);
		assert.equal(group.rejection('a', proposal('y', '', limits.proposalBytes + 1)), 'too-large');
		for (let id = 0; id <= limits.waitingReads; id++) {
			group.of('a').core.step(group.nowMs, { kind: 'read', id: String(id) });
		}
		assert.deepEqual(group.step('a').rejected, [{ id: `${limits.waitingReads}`, reason: 'busy' }]);
	});

	it('invalid options are named', () => {
		for (const names of ['', 'aa', 'abcdefgh'])
			assert.throws(() => ledByA(names), /1 to 7 founders/);
		assert.throws(() => ledByA('a', { heartbeatMs: 251 }), /at most half of electionMs/);
		assert.throws(() => ledByA('a', { messageBytes: 0 }), /messageBytes must be a whole number/);
		assert.throws(() => ledByA().step('a', proposal('')), /neither empty nor its base/);
	});
}
