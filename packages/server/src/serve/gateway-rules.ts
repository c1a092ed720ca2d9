import type { GatewayRules, Verifier } from '@flotilla/gateway';
import { FlotillaError } from 'flotilla';
import type { Fleet } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { lockPath, readLock } from '../project/lock-file.ts';
import { defined } from './defined.ts';

/** Returns the options of the gateway that can change while it runs. */
export async function gatewayRulesOf(settings: Settings, fleet: Fleet): Promise<GatewayRules> {
	const auth = await verifierOf(settings, fleet);
	if (auth === undefined) warnOfClosedOperations(fleet);
	return { ...rulesOf(settings), ...defined({ auth }) };
}

/** Returns those options without `auth`. */
export function rulesOf(settings: Settings): GatewayRules {
	const { pages, cors, routes, transforms, errors, rates, trustedProxies } = settings;
	const { docs, graphql, mcp, title, version, description } = settings;
	return {
		...defined({ pages, cors, routes, transforms, errors, rates, trustedProxies }),
		...defined({ mcp, title, version, description }),
		...(docs === false && { docs }),
		...(graphql && { graphql }),
	};
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: `auth.verifier` has returned something else. */
export async function verifierOf({ auth }: Settings, fleet: Fleet): Promise<Verifier | undefined> {
	if (typeof auth !== 'object') return auth;
	const verifier = await auth.verifier(fleet);
	if (typeof verifier === 'function') return verifier;
	const message = "The function 'auth.verifier' of the configuration gave no verifier.";
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/** Warns about operations that always respond with 401, because nothing verifies tokens. */
function warnOfClosedOperations(fleet: Fleet): void {
	const closed = fleet.contracts
		.flatMap(({ operations }) => [...operations.values()])
		.filter(({ http, auth }) => http !== undefined && auth !== 'public');
	if (closed.length === 0) return;
	fleet.telemetry.log('warn', "operations want a scope, but no 'auth' is configured", {
		operations: closed.slice(0, 10).map(({ address }) => address),
		count: closed.length,
	});
}

export function grpcOf({ grpc, projectDir }: Settings): Exclude<Settings['grpc'], false> {
	if (grpc !== true) return grpc || undefined;
	const lock = readLock(lockPath(projectDir));
	return lock === undefined ? true : { lock };
}
