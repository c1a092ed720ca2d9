import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { outputOf } from './commands.ts';

const NOTICE = /^<!-- until published -->\n[\s\S]*?\n<!-- end -->\n\n/gm;

/** Removes the passages of a page that hold only while no registry has the packages. */
export function withoutNotices(page: string): string {
	return page.replaceAll(NOTICE, '');
}

/** Does that in all committed pages. The release has deleted its changesets by then. */
export function removeNotices(root: string): void {
	const pages = outputOf(root, 'git', 'ls-files', '*.md', ':!.changeset')?.split('\n') ?? [];
	for (const path of pages) {
		const page = readFileSync(join(root, path), 'utf8');
		const published = withoutNotices(page);
		if (published !== page) writeFileSync(join(root, path), published);
	}
}
