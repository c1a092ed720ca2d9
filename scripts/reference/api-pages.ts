import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import { type Declaration, PackageDeclarations } from './api/declarations.ts';
import { compileEntries, type Entry } from './api/entries.ts';
import { table } from './markdown.ts';

const DIRECTORY = 'docs/reference/api';

/** Entries for authors of packages, who read the interfaces themselves: exports need no comment. */
const FOR_PACKAGES = new Set(['flotilla/engine']);

/** Makes docs/reference/api: the exports of each entry of each package, so that a change shows in a diff. */
export function apiPages(root: string): Map<string, string> {
	mkdirSync(join(root, '.flotilla'), { recursive: true });
	using directory = mkdtempDisposableSync(join(root, '.flotilla/api-'));
	const entries = compileEntries(root, directory.path);
	const pages = new Map<string, string>();
	const rows: string[][] = [];
	for (const own of Object.values(Object.groupBy(entries, ({ packageName }) => packageName))) {
		const declarations = new PackageDeclarations((own ?? []).map((entry) => entry.declarations));
		for (const entry of own ?? []) {
			const exported = declarations.exportedBy(entry.declarations);
			rejectUnexplained(entry, exported);
			const file = fileOf(entry);
			if (pages.has(`${DIRECTORY}/${file}`)) throw new Error(`Two entries share the page ${file}`);
			const mentioned = declarations.mentionedBy(entry.declarations);
			pages.set(`${DIRECTORY}/${file}`, page(entry.name, exported, mentioned));
			rows.push([`[\`${entry.name}\`](${file})`, `${exported.length}`, entry.description]);
		}
	}
	return pages.set(`${DIRECTORY}/README.md`, overview(rows));
}

function fileOf({ name }: Entry): string {
	return `${name.replace(/^@/, '').replaceAll('/', '-')}.md`;
}

function rejectUnexplained({ name }: Entry, exported: readonly Declaration[]): void {
	const silent = exported.filter(({ hasComment }) => !hasComment).map((one) => one.name);
	if (silent.length === 0 || FOR_PACKAGES.has(name)) return;
	throw new Error(`${name} exports ${silent.join(', ')} without a doc comment`);
}

const overview = (rows: readonly string[][]): string => `# Application interfaces

The exports of all packages, with the compiler's declarations and the comments of the sources. Every change of an interface shows here as a difference, to
its author and its reviewers. The other pages of the reference say how things are used.

${table('entry | exports | description', rows)}

Made from the sources by \`npm run reference\`.
`;

function page(
	name: string,
	exported: readonly Declaration[],
	mentioned: readonly Declaration[],
): string {
	const fence = ({ text }: Declaration): string => `\`\`\`typescript\n${text}\n\`\`\`\n`;
	const sections = exported.map((one) => `## ${one.name}\n\n${fence(one)}`);
	if (mentioned.length > 0) {
		sections.push(
			'## Mentioned, and not exported\n\nThe declarations above use these types, which no entry of the package exports. They are part of the interface, but cannot be imported by name.\n',
			...mentioned.map(fence),
		);
	}
	return `# ${name}\n\n${sections.join('\n')}`;
}
