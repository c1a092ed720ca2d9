import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { loadIncarnation } from '../modules/incarnation.ts';
import { Sources } from './sources.ts';

let incarnations = 0;

/** Returns the file with the service `beta`, in an app that imports all files. Only their text matters. */
async function fileOfBeta(files: Readonly<Record<string, string>>): Promise<string | undefined> {
	const directory = mkdtempSync(join(tmpdir(), 'sources-'));
	try {
		const app = Object.keys(files).map((name) => `export * from './${name}';`);
		writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
		for (const [name, text] of Object.entries({ ...files, 'app.ts': app.join('\n') }))
			writeFileSync(join(directory, name), `const contract = String, service = String;\n${text}`);
		const { href } = pathToFileURL(join(directory, 'app.ts'));
		await loadIncarnation(href, ++incarnations);
		const line = new Sources(undefined, [href]).findService('beta', href);
		return line && basename(line.url);
	} finally {
		rmSync(directory, { recursive: true });
	}
}

const contractOf = (name: string) => `export const Api = contract('${name}', {});`;
const service = 'service(Api, {});';
const serviceFrom = (file: string) => `import { Api } from './${file}'; ${service}`;

test('a service is found by its own contract, if that of another has the same variable name', async () => {
	const together = { 'a.ts': contractOf('alpha') + service, 'b.ts': contractOf('beta') + service };
	assert.equal(await fileOfBeta(together), 'b.ts');
	const apart = {
		'a.ts': serviceFrom('alpha.ts'),
		'b.ts': serviceFrom('beta.ts'),
		'alpha.ts': contractOf('alpha'),
		'beta.ts': contractOf('beta'),
	};
	assert.equal(await fileOfBeta(apart), 'b.ts');
});

test('a service gets no line if two calls could be its definition', async () => {
	const files = { 'a.ts': serviceFrom('beta.ts'), 'beta.ts': contractOf('beta') };
	assert.equal(await fileOfBeta(files), 'a.ts');
	assert.equal(await fileOfBeta({ ...files, 'b.ts': serviceFrom('beta.ts') }), undefined);
});
