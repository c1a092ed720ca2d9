import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Tests, files that only tests and simulations use, and the products of the catalogue. */
const LEFT_OUT = /\.(?:test|sim)\.ts$|(?:^|\/)(?:testing-[^/]*|[^/]*-scenarios|catalogue)\.ts$/;

/**
 * Counts the lines that are neither blank nor comments, in these files and in all TypeScript of
 * these directories. The rule is the same for all subjects, and all of them are formatted alike.
 */
export function linesOfCode(paths: readonly string[]): number {
	return paths
		.flatMap(sourcesIn)
		.reduce((sum, path) => sum + linesIn(readFileSync(path, 'utf8')), 0);
}

function sourcesIn(path: string): readonly string[] {
	if (statSync(path).isFile()) return [path];
	return readdirSync(path, { recursive: true, encoding: 'utf8' })
		.filter((name) => name.endsWith('.ts') && !LEFT_OUT.test(name))
		.map((name) => join(path, name));
}

/** Counts the lines of source code. A line with code and a comment counts. */
export function linesIn(text: string): number {
	let count = 0;
	let isInComment = false;
	for (const line of text.split('\n').map((each) => each.trim())) {
		if (isInComment) isInComment = !line.includes('*/');
		else if (line.startsWith('/*')) isInComment = !line.includes('*/');
		else if (line !== '' && !line.startsWith('//')) count++;
	}
	return count;
}
