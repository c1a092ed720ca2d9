import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { join, resolve } from 'node:path';
import { exitCodes, findProject, printRows, shownPath, UsageError } from '@flotilla/server/cli';
import { requireStartable } from '../build/require-startable.ts';

export interface ImageOptions {
	readonly tag: string;
	readonly base?: string;
	readonly context?: string;
	readonly json?: boolean;
}

const BUILDERS = ['docker', 'podman', 'buildah'];
const RESPONSE_TIMEOUT_MS = 30_000;

/**
 * Builds the Dockerfile of a project with the first builder that works.
 *
 * @returns The exit code.
 * @throws {UsageError} There is no builder or no Dockerfile, or the app would not start.
 */
export async function buildImage(path: string | undefined, options: ImageOptions): Promise<number> {
	const { directory } = findProject(path);
	const { tag, base, context = directory, json } = options;
	const dockerfile = join(directory, 'Dockerfile');
	if (!existsSync(dockerfile)) {
		throw new UsageError(
			`${shownPath(directory)} has no Dockerfile. Copy it and .dockerignore from a project of \`flotilla new\`.`,
		);
	}
	// The Dockerfile installs the packages and runs `flotilla build`, which checks too. This only fails sooner.
	if (hasPackages(directory)) await requireStartable(path, {});
	// Docker may be installed while its engine does not run.
	const builder = BUILDERS.find(
		(name) =>
			spawnSync(name, ['info'], { stdio: 'ignore', timeout: RESPONSE_TIMEOUT_MS }).status === 0,
	);
	if (builder === undefined) {
		throw new UsageError(
			`No image builder works here, so nothing was built. Install or start one of: ${BUILDERS.join(', ')}.`,
		);
	}
	const args = [
		'build',
		'--file',
		dockerfile,
		'--tag',
		tag,
		// The OCI format has no health checks.
		...(builder === 'docker' ? [] : ['--format', 'docker']),
		...(base === undefined ? [] : ['--build-arg', `BASE=${base}`]),
	];
	const { status } = spawnSync(builder, [...args, resolve(context)], { stdio: ['ignore', 2, 2] });
	if (status !== 0) return exitCodes.found;
	printRows(
		[{ image: tag, builder }],
		json,
		() => `Built ${tag}. Publish it: ${builder} push ${tag}`,
	);
	return exitCodes.ok;
}

function hasPackages(directory: string): boolean {
	try {
		return findPackageJSON('flotilla', join(directory, 'package.json')) !== undefined;
	} catch {
		return false;
	}
}
