import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Databases } from 'flotilla/engine';
import { parseMembers } from 'flotilla/internal/replication';
import { replicated } from 'flotilla/replication';
import { backUp } from '../backup/back-up.ts';
import { move } from '../backup/move.ts';
import type { CopyOptions, CopyProgress, CopyResult } from '../backup/options.ts';
import { restore } from '../backup/restore.ts';
import { keepNewest, snapshotName } from '../backup/retention.ts';
import { verifySnapshot } from '../backup/snapshot/verify.ts';
import { warnOfUnreadEnv } from '../config/env-file.ts';
import type { Flags } from '../config/flags.ts';
import { exitCodes } from '../exit-codes.ts';
import { type OpenProject, openProject } from '../project/open-project.ts';
import { appDirOf, directoriesOf } from '../serve/data-directory.ts';
import { databasesOf, shardsOf } from '../serve/database.ts';
import { isReplicated } from '../serve/part.ts';
import { Interruption } from '../terminal/interruption.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { Progress } from '../terminal/progress.ts';
import { quantity } from '../terminal/quantity.ts';
import { warn } from '../terminal/warn.ts';
import { layoutOf } from '../up/layout.ts';
import { UsageError } from '../usage-error.ts';

/** The options of the three commands. */
export interface CopyArguments {
	readonly every?: number;
	readonly keep?: number;
	readonly allowStale?: boolean;
	readonly check?: boolean;
	readonly overwrite?: boolean;
	readonly skip?: readonly string[];
	readonly json?: boolean;
}

interface Named {
	readonly path: string | undefined;
	readonly flags: Flags;
}

type Observers = Pick<CopyOptions, 'signal' | 'onProgress'>;

const WEEK_MS = 604_800_000;

/** On a schedule, only the failure of the first backup ends it. @returns The exit code. */
export async function backUpApp(
	directory: string,
	named: Named,
	{ every, keep, allowStale, json }: CopyArguments,
): Promise<number> {
	if (every !== undefined && (every < 1_000 || every > WEEK_MS))
		throw new UsageError('--every must be 1s to 168h.');
	const { app, location } = await locate(named);
	using interruption = new Interruption();
	const once = async (observers: Observers) => {
		const latest = snapshotName(app.name, new Date());
		const file = join(directory, latest);
		await backUp(app, file, { ...location, ...observers, allowStale });
		const result = await verifySnapshot(file, observers);
		if (keep !== undefined) await keepNewest(directory, { app: app.name, latest, keep });
		return { ...result, file };
	};
	for (let isFirst = true; !interruption.signal.aborted; isFirst = false) {
		const startMs = performance.now();
		const code = await report(
			once,
			{ interruption, json },
			({ rows, file, lockedMs }) =>
				`Wrote ${quantity(rows, 'row')} to ${file}.${lockedMs > 0 ? ` Writes waited for up to ${lockedMs} ms.` : ''}`,
		);
		if (every === undefined || (isFirst && code !== exitCodes.ok)) return code;
		await sleep(Math.max(0, startMs + every - performance.now()), undefined, {
			signal: interruption.signal,
		}).catch(() => {});
	}
	return interruption.endCode;
}

/** @returns The exit code. */
export async function restoreApp(
	file: string,
	named: Named,
	{ check, overwrite, skip, json }: CopyArguments,
): Promise<number> {
	const target = check ? undefined : await locate(named);
	using interruption = new Interruption();
	const work = (observers: Observers) =>
		target === undefined
			? verifySnapshot(file, observers)
			: restore(target.app, file, { ...target.location, ...observers, overwrite, skip });
	return await report(
		work,
		{ interruption, json },
		({ rows, takenAt }) =>
			`${check ? 'Verified' : 'Restored'} ${quantity(rows, 'row')} as of ${takenAt}.`,
	);
}

/** @returns The exit code. */
export async function moveApp(
	target: string,
	named: Named,
	{ overwrite, skip, json }: CopyArguments,
): Promise<number> {
	const { app, location, to, next } = await locateMove(target, named);
	using interruption = new Interruption();
	return await report(
		(observers) => move(app, { ...location, ...observers, to, overwrite, skip }),
		{ interruption, json },
		({ rows }) => `Moved ${quantity(rows, 'row')}. Start the app ${next}.`,
	);
}

async function locateMove(target: string, { path, flags }: Named) {
	const isGroup = /^[\w-]+=/.test(target);
	if (!isGroup && !/^(?:sqlite$|postgres(?:ql)?:\/\/)/.test(target))
		throw new UsageError(
			'The target must be sqlite, a URL such as postgres://user@host/database, or members such as a=HOST:PORT,b=….',
		);
	const opened = await openProject(path, flags);
	await warnOfUnreadEnv(opened.project.directory);
	const { app, settings } = opened;
	const { member: _member, members: _members, protocol: _protocol, ...alone } = settings;
	// The configuration may name the new members already.
	const location = await locationOf(isGroup ? { ...opened, settings: alone } : opened);
	if (isGroup) {
		const to = {
			memberDirs: memberDirsOf({ ...opened, settings: { ...settings, members: target } }),
		};
		return {
			app,
			location,
			to,
			next: 'with that list in FLOTILLA_MEMBERS, and without FLOTILLA_DATABASE',
		};
	}
	const old = location.memberDirs ? 'FLOTILLA_MEMBERS' : 'FLOTILLA_DATABASE';
	if (target === 'sqlite')
		return { app, location, to: 'embedded' as const, next: `without ${old}` };
	const to = (await databasesOf(app, { ...alone, databases: target })) as Databases;
	return {
		app,
		location,
		to,
		next: `with that URL in FLOTILLA_DATABASE${location.memberDirs ? `, and without ${old}` : ''}`,
	};
}

async function locate({ path, flags }: Named) {
	const opened = await openProject(path, flags);
	await warnOfUnreadEnv(opened.project.directory);
	return { app: opened.app, location: await locationOf(opened) };
}

async function locationOf(opened: OpenProject): Promise<CopyOptions> {
	const { app, settings } = opened;
	const dataDir = appDirOf(app, settings);
	if (isReplicated(settings)) return { dataDir, memberDirs: memberDirsOf(opened) };
	const databases = (await databasesOf(app, settings)) as Databases | undefined;
	return { dataDir, databases, shards: databases && (await shardsOf(app, settings)) };
}

/** The directory of `member`, or without one those of all members under `flotilla up`. */
function memberDirsOf(opened: OpenProject): readonly string[] {
	const { app, settings } = opened;
	const { member, members } = settings;
	if (members === undefined) return [directoriesOf(app, settings).dataDir];
	const names = Object.keys(parseMembers(members));
	// Rejects a list with which no member would start.
	replicated({ member: member ?? (names[0] as string), members });
	if (member !== undefined) return [directoriesOf(app, settings).dataDir];
	const { dataOf } = layoutOf(opened);
	return names.map((name) => dataOf({ name }));
}

/** Shows the progress of a copy, and then its result or its error. @returns The exit code. */
async function report<Result extends CopyResult>(
	work: (observers: Observers) => Promise<Result>,
	{
		interruption,
		json,
	}: { readonly interruption: Interruption; readonly json: boolean | undefined },
	describe: (result: Result) => string,
): Promise<number> {
	let state = { share: 0, parts: ['preparing'] };
	const progress = new Progress(() => state);
	const onProgress = ({ phase, share }: CopyProgress): void => {
		state = { share, parts: [phase, `${Math.floor(100 * share)} %`] };
	};
	try {
		const result = await work({ signal: interruption.signal, onProgress }).finally(() =>
			progress.end(),
		);
		for (const warning of result.warnings) warn(warning);
		printRows([result], json, () => describe(result));
		return exitCodes.ok;
	} catch (error) {
		console.error(
			`error: ${messageOf(error)
				.split('\n')
				.map((line) => printable(line))
				.join('\n')}`,
		);
		return interruption.exitCode ?? exitCodes.unusable;
	}
}

function messageOf(error: unknown): string {
	// The work has failed, and then its cleanup.
	if (error instanceof SuppressedError)
		return `${messageOf(error.suppressed)}\n${messageOf(error.error)}`;
	return error instanceof Error
		? error.message
		: `It was stopped by ${error}. The source of the copy is unchanged.`;
}
