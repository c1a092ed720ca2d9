import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GatewayRules } from '@flotilla/gateway';
import { isFlotillaError, type Service } from 'flotilla';
import type { LockStore } from 'flotilla/engine';
import { checkOptions, checkServices } from 'flotilla/internal/run';
import { type Fleet, staticRegistry } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { gatewayLimitsOf, runLimitsOf } from '../config/limits.ts';
import { loadMesh } from '../mesh/load-mesh.ts';
import { defined } from '../serve/defined.ts';
import { grpcOf, rulesOf } from '../serve/gateway-rules.ts';
import { hasPeers } from '../serve/part.ts';
import { warn } from '../terminal/warn.ts';
import { contractsIn } from './app-module.ts';
import { requireLocked } from './lock-file.ts';
import { MissingInputs } from './missing-inputs.ts';
import type { OpenProject } from './open-project.ts';

/** A problem of a service's settings that begins with the name of a variable. */
const OF_VARIABLE = /^[A-Z0-9_]+[.:]/;
const UNKNOWN_NAME = / is unknown\.|^'settings' names /;

/** These codes describe the code of an app, whatever its environment. */
const MISTAKES: readonly string[] = ['FLOTILLA_CONTRACT_INVALID', 'FLOTILLA_SERVICE_INVALID'];

const PGLITE = '@flotilla/pglite';

/** A real store would connect. No service starts here, so none asks for a lock. */
const unconnectedLocks: LockStore = {
	openLocks: () => ({
		ticket: () => {
			throw new TypeError('A service that has not started cannot take a lock.');
		},
		list: async () => [],
		close: async () => {},
	}),
};

/** Returns an observer of the inputs that an app lacks here. Create it before the configuration is imported. */
export async function observeInputs(): Promise<MissingInputs> {
	const { isSource } = await import('@flotilla/loader');
	return new MissingInputs(isSource);
}

/**
 * Makes the checks of a start that need no running system: it checks the lock and the options, and assembles the
 * services and the gateway on empty temporary databases. It migrates and starts no service, and connects to nothing.
 *
 * @throws {FlotillaError} A start would fail with the same error.
 */
export async function checkStart(opened: OpenProject, inputs: MissingInputs): Promise<void> {
	const { app, settings, groups } = opened;
	requireLocked(app, settings);
	const { policies, lanes, middleware, rerunTransactions, broker, mesh } = settings;
	// The configuration may make its store from a variable.
	const lockStore = settings.lockStore || inputs.lacksVariable ? unconnectedLocks : undefined;
	if (mesh?.policy !== undefined) {
		const { checkedServices } = await loadMesh();
		checkedServices(mesh.policy, contractsIn(app));
	}
	const options = {
		...defined({ policies, lanes, middleware, rerunTransactions, broker, lockStore }),
		...defined({ settings: settings.settings }),
		limits: runLimitsOf(settings),
		transport: { registry: staticRegistry({}), token: randomBytes(32).toString('base64url') },
		encryptionKey: randomBytes(32).toString('base64url'),
	};
	const serve: string[] = [];
	for (const service of app.services) {
		const { name } = service.contract;
		const hasSettings = await passes(checkOptions(app, { ...options, serve: [name] }), inputs);
		if (hasSettings && hasEmbeddedEngine(service)) serve.push(name);
	}
	const { transport: _, ...alone } = options;
	if (!hasPeers(settings) && groups === undefined && app.external.length === 0)
		await passes(checkOptions(app, alone), inputs);
	const assemble = async (names: readonly string[], then?: (fleet: Fleet) => Promise<void>) => {
		using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-check-'));
		const own = { serve: names, dataDir: directory.path, logLevel: 'error' } as const;
		await checkServices(app, { ...options, ...own }, then);
	};
	await assemble([], (fleet) => checkGateway(settings, fleet, inputs));
	if (serve.length > 0) await passes(assemble(serve), inputs);
}

/** Throws an error again, unless production may have what is missing here. Then it only warns. */
export function excuse(error: unknown, inputs: MissingInputs): undefined {
	if (isMistake(error) || !inputs.mayExplain(error)) throw error;
	const reason = error instanceof Error ? error.message : String(error);
	warn(`A check of the start was skipped: it may need the environment of production. ${reason}`);
}

/** Production sets the variables of services, so their absence is no failure here. */
async function passes(check: Promise<void>, inputs: MissingInputs): Promise<boolean> {
	try {
		await check;
		return true;
	} catch (error) {
		if (!problemsOf(error)?.every((one) => OF_VARIABLE.test(one))) excuse(error, inputs);
		return false;
	}
}

/** A verifier that the configuration makes from the fleet may call its services, so it is left out. */
async function checkGateway(
	settings: Settings,
	fleet: Fleet,
	inputs: MissingInputs,
): Promise<void> {
	const { gateway } = await import('@flotilla/gateway');
	const open = async (rules: GatewayRules): Promise<void> => {
		const fixed = { host: '127.0.0.1', port: 0, limits: gatewayLimitsOf(settings) };
		const opened = await gateway(fleet, {
			...fixed,
			...defined({ grpc: grpcOf(settings) }),
			...rules,
		});
		await opened.close();
	};
	const { pages, cors, routes, trustedProxies, rates, ...ofContracts } = rulesOf(settings);
	// Only the others may depend on the environment. A rate may name a route.
	await open({ ...ofContracts, ...(routes === undefined && defined({ rates })) });
	if ((pages ?? cors ?? routes ?? trustedProxies) !== undefined)
		await passes(open(rulesOf(settings)), inputs);
}

/** Production has a server for the dialect `postgres`, so a project may lack PGlite. */
function hasEmbeddedEngine({ database }: Service): boolean {
	if (database?.dialect !== 'postgres') return true;
	try {
		return import.meta.resolve(PGLITE) !== '';
	} catch {
		return false;
	}
}

function isMistake(error: unknown): boolean {
	if (!isFlotillaError(error)) return false;
	if (MISTAKES.includes(error.code)) return true;
	return problemsOf(error)?.some((one) => UNKNOWN_NAME.test(one)) ?? isMistake(error.cause);
}

function problemsOf(error: unknown): readonly string[] | undefined {
	if (!isFlotillaError(error, 'FLOTILLA_CONFIGURATION')) return undefined;
	return error.details?.problems as readonly string[] | undefined;
}
