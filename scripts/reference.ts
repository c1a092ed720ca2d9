// `npm run reference`: writes the type `Config`, and the parts of docs/reference that are made from the sources. In a page such a
// part stands between `<!-- made: TABLE ARGUMENTS -->` and `<!-- end -->`. With --check it writes nothing,
// and fails when a page is stale.
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { apiPages } from './reference/api-pages.ts';
import { CONFIG_TYPES_FILE, configTypes } from './reference/configuration.ts';
import { TABLES } from './reference/tables.ts';

const PART = /(?<marker><!-- made: (?<words>.*) -->)[\s\S]*?(?=<!-- end -->)/g;

const root = fileURLToPath(new URL('..', import.meta.url));
const isCheck = process.argv.includes('--check');

// First, because the pages of the interfaces are compiled from it.
update(CONFIG_TYPES_FILE, configTypes());

const pages = apiPages(root);
for (const path of globSync('docs/reference/*.md', { cwd: root })) {
	let text = readFileSync(join(root, path), 'utf8');
	for (const { 0: before, groups = {} } of [...text.matchAll(PART)]) {
		const [name = '', ...words] = groups.words?.split(' ') ?? [];
		const table = TABLES[name];
		if (table === undefined) throw new Error(`${path}: no table is called ${name}`);
		const after = `${groups.marker}\n\n${await table(...words)}\n\n`;
		text = text.replace(before, () => after);
	}
	pages.set(path, text);
}

for (const [path, text] of pages) update(path, text);

function update(path: string, text: string): void {
	const file = join(root, path);
	mkdirSync(dirname(file), { recursive: true });
	if (readFileSync(file, { encoding: 'utf8', flag: isCheck ? 'r' : 'a+' }) === text) return;
	if (!isCheck) writeFileSync(file, text);
	else {
		console.error(`${path} is stale: run npm run reference`);
		process.exitCode = 1;
	}
}
