import assert from 'node:assert/strict';
import { test } from 'node:test';
import { webUrlOf } from './repository-url.ts';

test('every form of a remote gives the same address, without credentials', () => {
	for (const remote of [
		'https://example.com/team/flotilla',
		'https://example.com/team/flotilla.git',
		'https://ada:secret@example.com/team/flotilla.git/',
		'git@example.com:team/flotilla.git',
		'ssh://git@example.com:2222/team/flotilla.git',
	]) {
		assert.equal(webUrlOf(remote), 'https://example.com/team/flotilla', remote);
	}
});

test('a local remote has no address', () => {
	for (const remote of ['', '../flotilla', '/srv/flotilla.git', 'file:///srv/flotilla']) {
		assert.equal(webUrlOf(remote), undefined, remote);
	}
});
