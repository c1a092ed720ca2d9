import { readFileSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { arch, cpus, platform, release, totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Chapter } from './bench.ts';

/** The circumstances of a run. */
export interface Conditions {
	readonly machine: string;
	readonly versions: Readonly<Record<string, string>>;
	readonly date: string;
}

export async function conditionsOf({ packages, otherVersions }: Chapter): Promise<Conditions> {
	const machine = await machineText();
	const versions = installedVersions(packages);
	for (const [name, version] of Object.entries((await otherVersions?.()) ?? {})) {
		if (version !== undefined) versions[name] = version;
	}
	return { machine, versions, date: new Date().toISOString() };
}

export function conditionsText({ machine, versions, date }: Conditions): string {
	const versionText = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
	return `- Machine: ${machine}\n- Versions: ${versionText.join(', ')}\n- Started: ${date}`;
}

/** Describes the machine and its load. Results from a busy machine are only useful as ratios. */
async function machineText(): Promise<string> {
	const cores = cpus();
	const model = cores[0]?.model.trim() ?? 'unknown processor';
	const memoryGiB = Math.round(totalmem() / 2 ** 30);
	const percent = Math.round((await busyShare()) * 100);
	const busy = percent > 25 ? ' (only the ratios count)' : '';
	const system = `${platform()} ${release()} ${arch()}`;
	return `${cores.length} x ${model}, ${memoryGiB} GiB, ${system}, ${percent} % busy at the start${busy}`;
}

/** Watches the cores for a second, from 0 to 1. The load average would still show the previous benchmark. */
async function busyShare(): Promise<number> {
	const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
	const [idleBeforeMs, beganMs] = [idleMs(), performance.now()];
	await sleep(1_000);
	return Math.max(0, 1 - (idleMs() - idleBeforeMs) / (performance.now() - beganMs));
}

/** Returns the installed versions, not the requested ones. */
function installedVersions(packages: readonly string[]): Record<string, string> {
	const versions: Record<string, string> = { node: process.versions.node };
	for (const name of packages) {
		const path = findPackageJSON(name, import.meta.url);
		if (path === undefined) throw new Error(`The package ${name} is not installed.`);
		const { version } = JSON.parse(readFileSync(path, 'utf8')) as { version: string };
		versions[name] = version;
	}
	return versions;
}
