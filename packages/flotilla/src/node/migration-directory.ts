import { channel } from 'node:diagnostics_channel';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Migration } from '../database/migrations/migration.ts';
import { migrationsOfFile } from '../database/migrations/migration-file.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { inNumericOrder, isUndoName, numbersOf, withoutUndoFiles } from './migration-names.ts';
import { readTextFile } from './text-file.ts';

interface MigrationFile {
	readonly name: string;
	readonly path: string;
}

/**
 * Reads the migrations of a directory, at once. It may have one of these layouts:
 * - `0001_name.sql` or `0001_name.up.sql`, in the order of all their numbers: `1.2` precedes `1.10`.
 * - `0001_name/migration.sql`, as Prisma Migrate and drizzle-kit 1 write them.
 * - The files that `meta/_journal.json` lists, as earlier versions of drizzle-kit write them.
 *
 * A migration has the name of its file without the extension, or that of its directory. `begin` and `commit` are left
 * out. A file that cannot run in one transaction becomes several migrations: `NAME (part 1)` and so on, then `NAME`.
 *
 * @param directory Usually `new URL('../migrations', import.meta.url)`. A string is a path.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the directory cannot be read, a file has no place in the order, or a
 *   numbered entry would not run. `FLOTILLA_FILE_ENCODING`: a file is not UTF-8.
 */
export function migrationsFrom(directory: URL | string): readonly Migration[] {
	const path = typeof directory === 'string' ? resolve(directory) : fileURLToPath(directory);
	if (!existsSync(announced(path))) {
		throw unusable(path, 'it does not exist. Correct the path, or copy it into the image');
	}
	try {
		return filesIn(path).flatMap(({ name, path }) => migrationsOfFile(name, textOf(path)));
	} catch (cause) {
		if (isFlotillaError(cause, 'FLOTILLA_FILE_ENCODING')) throw cause;
		throw unusable(path, (cause as Error).message, cause);
	}
}

function filesIn(directory: string): readonly MigrationFile[] {
	const files = withoutUndoFiles(
		readdirSync(directory).flatMap((entry) => fileOf(directory, entry) ?? []),
	);
	const journal = join(directory, 'meta', '_journal.json');
	return existsSync(journal) ? inJournalOrder(files, textOf(journal)) : inNumericOrder(files);
}

function fileOf(directory: string, entry: string): MigrationFile | undefined {
	const path = join(directory, entry);
	// Hidden files, and the backups of editors.
	if (entry.startsWith('.') || entry.endsWith('~')) return undefined;
	if (/\.sql$/i.test(entry)) return { name: entry.replace(/(?:\.up)?\.sql$/i, ''), path };
	const isNumbered = numbersOf(entry).length > 0;
	if (!statSync(path).isDirectory()) {
		if (!isNumbered) return undefined;
		throw new Error(
			`'${entry}' has a number, but only .sql files can run. Convert it, or move it away`,
		);
	}
	const inner = join(path, 'migration.sql');
	if (!existsSync(inner)) return isNumbered ? { name: entry, path: inner } : undefined;
	const other = readdirSync(path).find(
		(name) =>
			/^[^.].*\.sql$/i.test(name) &&
			name !== 'migration.sql' &&
			!isUndoName(name.slice(0, -'.sql'.length)),
	);
	if (other === undefined) return { name: entry, path: inner };
	throw new Error(`'${entry}/${other}' would not run. Add it to migration.sql, or move it away`);
}

function inJournalOrder(
	files: readonly MigrationFile[],
	journal: string,
): readonly MigrationFile[] {
	const { entries } = JSON.parse(journal) as { entries: readonly { tag: string }[] };
	const unlisted = files.find(({ name }) => !entries.some(({ tag }) => tag === name));
	if (unlisted !== undefined) {
		throw new Error(
			`meta/_journal.json does not list '${unlisted.name}'. Create it with \`drizzle-kit generate --custom\`, or remove it`,
		);
	}
	return entries.map(({ tag }) => {
		const file = files.find(({ name }) => name === tag);
		if (file !== undefined) return file;
		throw new Error(`meta/_journal.json lists '${tag}', but ${tag}.sql is missing`);
	});
}

function textOf(path: string): string {
	return readTextFile(announced(path));
}

/** Reports a path to `flotilla dev`, which watches it. */
function announced(path: string): string {
	channel('flotilla:migration-path').publish(path);
	return path;
}

function unusable(directory: string, reason: string, cause?: unknown): FlotillaError {
	const message = `The migrations in ${directory} cannot be read: ${reason}.`;
	return new FlotillaError('FLOTILLA_SERVICE_INVALID', message, { cause });
}
