import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type LogProtocol, paxos, raft } from '@flotilla/protocols';
import { dump } from '../../packages/flotilla/src/features/replication/dump.ts';
import { openSqliteWriter } from '../../packages/flotilla/src/node/sqlite-connection.ts';
import { among } from '../../packages/protocols/src/core/testing-stage.ts';
import { groupOf, proposal } from '../../packages/protocols/src/log/testing-group.ts';

for (const protocol of [raft, paxos] as LogProtocol<unknown, unknown>[]) {
	// https://github.com/etcd-io/etcd/issues/13527: a leader that was cut off waited for its disk, and never stepped down.
	test(`${protocol.name}: a leader that is cut off steps down although its disk stalls`, () => {
		const group = groupOf(protocol, 'abc');
		group.elect('a');
		group.stall('a');
		group.step('a', proposal('lost'), { kind: 'read', id: 'stale' });
		group.deliver(among('bc'));
		group.elect('b', among('bc'));
		group.step('b', proposal('kept'));
		group.beat('b', among('bc'));
		group.wake('a', 50);
		assert.notEqual(group.status('a').role, 'leader');
		assert.deepEqual(group.readable('a'), []);
		group.sync('a');
		group.beat('b');
		group.beat('b');
		assert.deepEqual(group.applied('a'), ['kept']);
	});

	// https://github.com/hashicorp/raft/issues/697: a follower kept entries that contradicted a snapshot, and fetched it forever.
	test(`${protocol.name}: a member whose log contradicts a snapshot fetches it once, and follows`, () => {
		const group = groupOf(protocol, 'abc', { keptBytes: 1 });
		group.elect('a');
		group.step('a', ...[...'123456'].map((id) => proposal(`lost ${id}`)));
		group.deliver(among('bc'));
		group.elect('b', among('bc'));
		group.step('b', proposal('x'), proposal('y', 'x'));
		group.beat('b', among('bc'));
		const snapshot = { position: group.status('b').decided, digest: 'xy', sizeBytes: 1 };
		for (const name of 'bc') group.step(name, { kind: 'snapshot', snapshot });
		const fetches = () => group.of('b').effects.flatMap(({ piecesToLoad }) => piecesToLoad);
		group.beat('b');
		group.beat('b');
		const [request = assert.fail('no fetch')] = fetches();
		group.step('b', { kind: 'loaded', request, bytes: new Uint8Array(1) });
		group.deliver();
		group.step('a', { kind: 'snapshot', snapshot }, { kind: 'stored' });
		const fetched = fetches().length;
		group.restart('a');
		group.step('b', proposal('z', 'y'));
		group.beat('b');
		group.beat('b');
		assert.deepEqual(group.applied('a'), ['z']);
		assert.equal(fetches().length, fetched);
	});
}

// https://github.com/canonical/dqlite/issues/281: a snapshot took hundreds of megabytes of memory.
test('a snapshot holds little in memory at a time, also where large rows follow small ones', (t) => {
	const [source, copy] = [openSqliteWriter(':memory:'), openSqliteWriter(':memory:')];
	for (const one of [source, copy]) t.after(() => one.close());
	source.exec(`
		create table files (id integer primary key, content blob);
		with recursive n (i) as (select 1 union all select i + 1 from n where i < 400)
		insert into files select i, iif(i > 300, zeroblob(100000), null) from n`);
	for (const sql of dump(source)) {
		assert.ok(sql.length < 1_000_000, `a statement has ${sql.length} characters`);
		copy.exec(sql);
	}
	const select = 'select count(*), sum(length(content)) from files';
	assert.deepEqual(copy.prepare(select).all([]), source.prepare(select).all([]));
});
