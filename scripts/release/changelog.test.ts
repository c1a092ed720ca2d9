import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasUnreleasedNotes, withRelease } from './changelog.ts';

const date = '2027-01-05';

test('a release dates the notes that were written by hand', () => {
	const changelog = '# Changelog\n\n## 0.1.0 (unreleased)\n\nFirst.\n';
	const released = withRelease(changelog, { version: '0.1.0', date, changes: [] });
	assert.equal(released, '# Changelog\n\n## 0.1.0 (2027-01-05)\n\nFirst.\n');
	assert.deepEqual([changelog, released].map(hasUnreleasedNotes), [true, false]);
});

test('a later release comes first, and begins with its largest change', () => {
	const changes = [
		{ type: 'patch', summary: 'A `$&` in a key is kept.' },
		{ type: 'minor', summary: 'Renamed:\n\n| old | new |\n' },
	] as const;
	assert.equal(
		withRelease('# Changelog\n\n## 0.1.0 (2026-12-31)\n', { version: '0.2.0', date, changes }),
		[
			'# Changelog\n',
			'## 0.2.0 (2027-01-05)\n',
			'- Renamed:\n\n  | old | new |\n- A `$&` in a key is kept.\n',
			'## 0.1.0 (2026-12-31)\n',
		].join('\n'),
	);
});
