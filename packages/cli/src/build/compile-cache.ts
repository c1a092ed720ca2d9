import { spawnSync } from 'node:child_process';
import { chmodSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { UsageError } from '@flotilla/server/cli';
import { CACHE, COMPILE_ALL, COMPILE_ENTRIES } from './generated-files.ts';

// Offsets in an entry: Node's header (src/compile_cache.cc), then V8's (src/snapshot/code-serializer.h).
const CHECKSUM = 16;
const CODE = 20;
const FLAGS_HASH = CODE + 12;

/**
 * Fills the compile cache of a build without running its code. The chunks that every start loads get all their functions.
 *
 * Node caches only the top level of a module, and has no option for V8's eager compilation. The flag `--no-lazy` has the same
 * effect, but V8 accepts an entry only under the flags that made it. So the complete entries get the flags of the usual ones.
 *
 * @throws {UsageError} Node cannot load the bundle.
 */
export function fillCompileCache(out: string): void {
	const complete = new Map(
		compile(out, COMPILE_ENTRIES, ['--no-lazy']).map((file) => [
			basename(file),
			readFileSync(file),
		]),
	);
	rmSync(join(out, CACHE), { recursive: true, force: true });
	for (const file of compile(out, COMPILE_ALL, [])) {
		const entry = complete.get(basename(file));
		if (entry !== undefined) writeFileSync(file, replacementOf(readFileSync(file), entry));
		// Node lets only the owner read them, and in an image that is root.
		chmodSync(file, 0o644);
	}
}

/** Returns the files of the cache. */
function compile(out: string, script: string, flags: readonly string[]): readonly string[] {
	const { NODE_COMPILE_CACHE: _, ...env } = process.env;
	const args = [...process.execArgv, ...flags, join(out, script)];
	const { status, stderr } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
	if (status !== 0) {
		throw new UsageError(`Node cannot load the bundle, so nothing was built.\n${stderr}`);
	}
	return globSync(`${CACHE}/*/*`, { cwd: out }).map((file) => join(out, file));
}

/** Returns the usual entry if this version of Node has another format. */
function replacementOf(usual: Buffer, complete: Buffer): Buffer {
	const checksumOf = (entry: Buffer): number => crc32(entry.subarray(CODE));
	const isKnownFormat =
		usual.readUInt32LE(CHECKSUM) === checksumOf(usual) &&
		usual.subarray(CODE, FLAGS_HASH).equals(complete.subarray(CODE, FLAGS_HASH)) &&
		usual.readUInt32LE(FLAGS_HASH) !== complete.readUInt32LE(FLAGS_HASH);
	if (!isKnownFormat) return usual;
	const entry = Buffer.from(complete);
	entry.writeUInt32LE(usual.readUInt32LE(FLAGS_HASH), FLAGS_HASH);
	entry.writeUInt32LE(checksumOf(entry), CHECKSUM);
	return entry;
}
