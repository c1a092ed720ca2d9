import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommandEvent, CommandLife } from './command-life.ts';

function after(initial: 'running' | 'journaled', ...events: readonly CommandEvent[]): string {
	const life = new CommandLife(initial);
	for (const event of events) life.on(event);
	return `${life.state}: ${life.effect}`;
}

test('the effect of a failure follows the transaction', () => {
	assert.equal(after('running'), 'running: none');
	assert.equal(after('running', 'begin'), 'pending: unknown');
	assert.equal(after('running', 'begin', 'rollBack'), 'running: none');
	assert.equal(after('running', 'collect', 'collected', 'begin', 'commit'), 'committed: done');
	assert.equal(after('running', 'begin', 'commit', 'delegate'), 'delegated: unknown');
});

test('no event takes back a commit, or gives the code of a saga a transaction', () => {
	const late = ['rollBack', 'collected', 'begin', 'collect'] as const;
	assert.equal(after('running', 'begin', 'commit', ...late), 'committed: done');
	assert.equal(after('journaled', ...late, 'commit'), 'journaled: unknown');
});
