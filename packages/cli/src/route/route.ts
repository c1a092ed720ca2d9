import { findRoute } from '@flotilla/gateway';
import { details, exitCodes, findProject, UsageError } from '@flotilla/server/cli';
import { findContracts } from '@flotilla/server/project';
import { readSettings } from '@flotilla/server/settings';
import { basePathOf } from 'flotilla/internal';

interface Asked {
	/** In capitals. */
	readonly method: string;
	readonly path: string;
}

/** Prints the path of a request through the gateway of an app. Returns the exit code. */
export async function printRoute(
	request: Asked,
	app: string | undefined,
	{ json = false }: { readonly json?: boolean },
): Promise<number> {
	if (!request.path.startsWith('/')) {
		throw new UsageError(`The path '${request.path}' does not begin with a slash.`);
	}
	const { contracts } = await findContracts(app);
	const settings = await readSettings(findProject(app), {});
	const found = await findRoute(contracts, settings, request);
	if (found === undefined) {
		let hint = '';
		for (const prefix of new Set(
			contracts.map(({ definition, version }) => basePathOf(definition.http ?? {}, version)),
		)) {
			const path = `${prefix}${request.path}`;
			if (await findRoute(contracts, settings, { ...request, path })) {
				hint = ` There is one for ${path}.`;
			}
		}
		console.error(`There is no route for ${request.method} ${request.path}.${hint}`);
		return exitCodes.found;
	}
	const { route, auth, rates, targets, rejection } = found;
	const text = details({
		Route: route,
		Credentials: credentialsInWords(auth),
		Rates: rates.join('\n') || 'none',
		Target: targets.join('\n'),
		Rejected: rejection && `with 400: ${rejection}`,
	});
	console.log(json ? JSON.stringify(found) : text);
	return exitCodes.ok;
}

function credentialsInWords(auth: string | undefined): string {
	if (auth === undefined) return 'those of the operations that it calls';
	return auth === 'public' ? 'none, it is public' : `the scope '${auth}'`;
}
