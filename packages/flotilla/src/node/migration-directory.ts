import { channel } from 'node:diagnostics_channel';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Migration } from '../database/migration.ts';
import { migrationsOfFile } from '../database/migration-file.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

interface MigrationFile {
	readonly name: string;
	readonly path: string;
}

/**
 * Reads the migrations of a directory, at once. It may have one of these layouts:
 * - `0001_name.sql` or `0001_name.up.sql`, in the order of their numbers.
 * - `0001_name/migration.sql`, as Prisma Migrate and drizzle-kit 1 write them.
 * - The files that `meta/_journal.json` lists, as earlier versions of drizzle-kit write them.
 *
 * A migration has the name of its file without the extension, or that of its directory. `begin` and `commit` are left
 * out. A file that cannot run in one transaction becomes several migrations: `NAME (part 1)` and so on, then `NAME`.
 *
 * @param directory Usually `new URL('../migrations', import.meta.url)`. A string is a path.
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the directory cannot be read, or a file has no place in the order.
 */
export function migrationsFrom(directory: URL | string): readonly Migration[] {
	const path = typeof directory === 'string' ? resolve(directory) : fileURLToPath(directory);
	if (!existsSync(announced(path))) {
		throw unusable(path, 'it does not exist. Correct the path, or copy it into the image');
	}
	try {
		return filesIn(path).flatMap(({ name, path }) => migrationsOfFile(name, textOf(path)));
	} catch (cause) {
		throw unusable(path, (cause as Error).message, cause);
	}
}

function filesIn(directory: string): readonly MigrationFile[] {
	const files = withoutUndoing(
		readdirSync(directory).flatMap((entry) => fileOf(directory, entry) ?? []),
	);
	const journal = join(directory, 'meta', '_journal.json');
	return existsSync(journal) ? inJournalOrder(files, textOf(journal)) : inNumericOrder(files);
}

function fileOf(directory: string, entry: string): MigrationFile | undefined {
	const path = join(directory, entry);
	if (entry.startsWith('.') || entry.endsWith('.down.sql')) return undefined;
	if (entry.endsWith('.sql')) return { name: entry.replace(/(?:\.up)?\.sql$/, ''), path };
	const inner = join(path, 'migration.sql');
	const isMigration = statSync(path).isDirectory() && (/^\d/.test(entry) || existsSync(inner));
	return isMigration ? { name: entry, path: inner } : undefined;
}

/** Leaves out the file that undoes another one with its number: `1.undo.a.sql`, `1_a_down.sql`. */
function withoutUndoing(files: readonly MigrationFile[]): readonly MigrationFile[] {
	const numberOf = ({ name }: MigrationFile) => /^\d+/.exec(name)?.[0];
	const undoes = ({ name }: MigrationFile) =>
		/\.undo\b|[._-](?:down|undo|rollback|revert)$/i.test(name);
	return files.filter(
		(file) =>
			!undoes(file) || !files.some((one) => !undoes(one) && numberOf(one) === numberOf(file)),
	);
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

function inNumericOrder(files: readonly MigrationFile[]): readonly MigrationFile[] {
	const numbered = files.map((file) => {
		const [digits] = /^\d+/.exec(file.name) ?? [];
		if (digits !== undefined) return { ...file, number: BigInt(digits) };
		throw new Error(`'${file.name}' has no place in the order. Begin its name with a number`);
	});
	return numbered.sort((a, b) => Number(a.number - b.number) || (a.name < b.name ? -1 : 1));
}

function textOf(path: string): string {
	// Unlike 'utf8', the decoder removes a byte order mark, and rejects other encodings.
	return new TextDecoder('utf-8', { fatal: true }).decode(readFileSync(announced(path)));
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
