// Finds the SQL in the sources, the tests and the documents of this repository.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { splitScript } from 'flotilla/internal';
import { summaryOfPostgres } from './postgres-parser.ts';

const root = join(import.meta.dirname, '../../../..');

const BEGINNING =
	/([`'"])\s*(?:select|insert|update|delete|with|values|merge|call|declare|create)\s/gi;

/** A `${}` may be a value, a name, or a piece that is left out. */
const FILLINGS = ['$1 ', 'x', ''];
const MIXED_HOLES_MAX = 4;

export interface FoundStatement {
	readonly file: string;
	readonly text: string;
}

/** Returns each query or change of rows that PostgreSQL's parser accepts. */
export function repositoryStatements(): readonly FoundStatement[] {
	const files = execFileSync('git', ['ls-files', '*.ts', '*.md', '*.sql'], {
		cwd: root,
		encoding: 'utf8',
	});
	const found = new Map<string, string>();
	for (const file of files.trim().split('\n')) {
		const source = readFileSync(join(root, file), 'utf8');
		const templates = file.endsWith('.sql')
			? [[source]]
			: Array.from(source.matchAll(BEGINNING), ({ index }) => templateAt(source, index));
		for (const text of templates.flatMap(validStatements)) found.set(text, file);
	}
	return Array.from(found, ([text, file]) => ({ file, text }));
}

/** Returns the parts of a string of TypeScript between its `${}`. */
function templateAt(source: string, open: number): readonly string[] {
	const parts = [''];
	let depth = 0;
	for (let at = open + 1; at < source.length && (depth > 0 || source[at] !== source[open]); at++) {
		if (depth > 0) depth += Number(source[at] === '{') - Number(source[at] === '}');
		else if (source.startsWith('${', at)) {
			[depth, at] = [1, at + 1];
			parts.push('');
		} else parts[parts.length - 1] += source[at] === '\\' ? source.charAt(++at) : source.charAt(at);
	}
	return parts;
}

function validStatements(parts: readonly string[]): readonly string[] {
	const holes = Math.min(parts.length - 1, MIXED_HOLES_MAX);
	for (let choice = 0; choice < FILLINGS.length ** holes; choice++) {
		const digits = choice.toString(FILLINGS.length).padStart(holes, '0');
		const script = parts.reduce(
			(text, part, index) => text + FILLINGS[Number(digits[index - 1] ?? 0)] + part,
		);
		const texts = splitScript(script, 'postgres').map(({ text }) => text.trim());
		const valid = texts.filter((text) => summaryOfPostgres(text) !== undefined);
		if (valid.length > 0) return valid;
	}
	return [];
}
