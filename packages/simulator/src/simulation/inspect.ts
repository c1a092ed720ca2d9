import { explainLoadFailure, unlessStalled } from '@flotilla/loader';
import type { App } from 'flotilla';
import { type DriveOptions, drive } from '../drive/drive.ts';
import { uninterrupted } from '../drive/interruption.ts';
import { untilReadsEnd } from '../globals/background-reads.ts';
import { withoutExit } from '../globals/exit.ts';
import { messageOf } from '../kernel/assertions.ts';
import { Kernel } from '../kernel/kernel.ts';
import { inspectApp } from '../machine/machine-app.ts';
import type { LoadOptions } from '../modules/load-options.ts';
import { withUnreferencedPort } from '../modules/parent-port.ts';
import type { AppUrl, SimulateOptions } from './options.ts';
import { checkoutsOf, versionsOf } from './rollout.ts';

interface InspectedVersions {
	readonly urls: ReturnType<typeof versionsOf>;
	readonly load: LoadOptions;
	/** The app, and its new version if the run has one. */
	readonly versions: readonly [App, ...App[]];
}

/** Loads the versions of the app of a run: see `inspect`. */
export async function inspectVersions(
	app: AppUrl,
	options: SimulateOptions,
): Promise<InspectedVersions> {
	const { replacements, ownPlatform, ownPackages } = options;
	const load = {
		...(replacements !== undefined && { replacements }),
		...(ownPlatform !== undefined && { ownPlatform }),
		ownPackages,
		checkouts: checkoutsOf(options),
	};
	const urls = versionsOf(app, options);
	const old = await inspect(urls.old, load);
	const newer = urls.new === urls.old ? [] : [await inspect(urls.new, load)];
	await untilReadsEnd();
	return { urls, load, versions: [old, ...newer] };
}

/**
 * Loads the app to read its definition. Stops an endless loop at the top of a module.
 *
 * @throws {TypeError} The module cannot be imported, or does not export an app.
 */
export function inspect(
	appUrl: string,
	load: LoadOptions,
	options: Pick<DriveOptions, 'stuckAfterMs'> = {},
): Promise<App> {
	return uninterrupted((patience) => attempt(appUrl, load, { ...options, patience }));
}

async function attempt(
	appUrl: string,
	load: LoadOptions,
	options: DriveOptions,
): Promise<App | undefined> {
	const kernel = new Kernel({ seed: 0, weights: new Map(), entries: 0 });
	let loading: Promise<App> | undefined;
	let isSettled = false;
	const settle = (): void => {
		isSettled = true;
	};
	kernel.after(0, undefined, 'inspect', '', () => {
		loading = withoutExit(() => inspectApp(appUrl, load));
		loading.then(settle, settle);
	});
	const end = await drive(kernel, () => isSettled, options);
	if (end.kind === 'interrupted') return undefined;
	if (end.kind === 'idle') await untilSettled(appUrl, loading);
	if (end.kind !== 'failed') return await (loading as Promise<App>);
	throw new TypeError(`${appUrl} cannot be imported: ${messageOf(end.failure.error)}`);
}

/** No simulated event is left, so only real work of this thread can still finish the import. */
async function untilSettled(appUrl: string, loading: Promise<App> | undefined): Promise<void> {
	await withUnreferencedPort(unlessStalled(Promise.allSettled([loading]))).catch((cause) => {
		throw new TypeError(`${appUrl} cannot be imported: ${explainLoadFailure(cause)}`, { cause });
	});
}
