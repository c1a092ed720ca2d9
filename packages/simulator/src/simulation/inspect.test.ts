import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { inspect } from './inspect.ts';

const directory = mkdtempSync(join(import.meta.dirname, '.app-'));
after(() => rmSync(directory, { recursive: true }));

const cases: readonly (readonly [what: string, module: string, message: RegExp])[] = [
	['whose top never ends', 'for (;;);', /cannot be imported: .* ran on for 300 ms/],
	['whose top throws nothing that is an error', "throw 'away';", /cannot be imported: away/],
	// With 0, a real exit would pass for the end of these tests.
	['that exits', 'process.exit(3);', /It called process\.exit\(3\)/],
	[
		'that exits by an import',
		"import { exit } from 'node:process'; exit(4);",
		/It called process\.exit\(4\)/,
	],
	['that exports no app', 'export default 7;', /has no app as its default export/],
];

for (const [index, [what, module, message]] of cases.entries()) {
	test(`a module ${what} is named, the second time too`, async () => {
		const file = join(directory, `${index}.ts`);
		writeFileSync(file, module);
		const url = pathToFileURL(file).href;
		for (let time = 0; time < 2; time++) {
			await assert.rejects(inspect(url, {}, { stuckAfterMs: 300 }), (error: Error) => {
				assert.equal(error.name, 'TypeError');
				assert.ok(error.message.startsWith(url), error.message);
				assert.match(error.message, message);
				return true;
			});
		}
	});
}
