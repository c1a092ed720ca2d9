import assert from 'node:assert/strict';
import { validateHeaderValue } from 'node:http';
import { posix, win32 } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { fileHeaders, safeFileName } from './file-names.ts';

test('a name keeps what is harmless', () => {
	for (const [given, expected] of [
		['Übersicht (2).pdf', 'Übersicht (2).pdf'],
		['C:\\Users\\ada\\a.txt', 'a.txt'],
		['../..', 'file'],
		['.htaccess', 'htaccess'],
		['-rf', '_rf'],
		['NUL.txt', '_NUL.txt'],
		['a\u202egpj.exe', 'a_gpj.exe'],
		[`${'ä'.repeat(300)}.pdf`, `${'ä'.repeat(98)}.pdf`],
	] as const)
		assert.equal(safeFileName(given), expected);
});

test('every name becomes one segment of a path, and fits into a header', async () => {
	const unit = fc.oneof(
		fc.constantFrom(...'./\\ "\r\n\0;%*\ud800', 'con', 'x'.repeat(99)),
		fc.string({ unit: 'binary' }),
	);
	await fc.assert(
		fc.property(fc.array(unit), fc.string({ unit: 'binary' }), (units, type) => {
			const name = safeFileName(units.join(''));
			for (const path of [posix, win32]) assert.equal(path.basename(path.join('root', name)), name);
			assert.ok(Buffer.byteLength(name) <= 200);
			for (const [header, value] of Object.entries(fileHeaders({ name, type }, true)))
				validateHeaderValue(header, value);
		}),
	);
});
