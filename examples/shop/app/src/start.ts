import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { openConsole } from '@flotilla/console';
import { bearerToken, credentials, type GatewayListener, gateway, listen } from '@flotilla/gateway';
import { type EmbeddedCollector, embeddedCollector } from '@flotilla/opentelemetry/collector';
import { fallback, directory as storefront } from '@shop/storefront';
import { tokenIssuer } from '@shop/users';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { replicated } from 'flotilla/replication';
import { type RunOptions, run, writeWhole } from 'flotilla/run';
import { configuredShop } from './app.ts';
import { customerTokens } from './customer-tokens.ts';
import { links } from './links.ts';
import { openMailCatcher } from './mail-catcher.ts';
import { checkOperatorToken, type OperatorToken, operatorToken } from './operator-token.ts';
import type { Settings } from './settings.ts';
import { transforms } from './transforms.ts';

const lockFile = new URL('../contracts.lock.json', import.meta.url);
const operatorPrincipal = { subject: 'operator', issuer: tokenIssuer, scopes: ['operator'] };

/** The running shop with its gateway. */
export interface OpenShop extends AsyncDisposable {
	/** The address for customers: `http://127.0.0.1:8080`. */
	readonly url: string;
	/** The address of the metrics: `http://127.0.0.1:9090`. */
	readonly operationsUrl: string | undefined;
	/** The address of its own collector, if it has one. */
	readonly consoleUrl: string | undefined;
	/** Where the mails are shown; `undefined` when a mail server sends them. */
	readonly mailsUrl: string | undefined;
	readonly operator: OperatorToken;
}

/**
 * Opens the shop. Binds the port before it opens any data, so that a misconfigured shop changes
 * nothing. If it rejects, everything is closed again.
 */
export async function openShop(settings: Settings, processId: number): Promise<OpenShop> {
	await using opened = new AsyncDisposableStack();
	const directory = resolve(settings.data);
	await checkOperatorToken(directory);
	const listener = opened.use(await listenAt(settings));
	const catcher = settings.mailUrl === undefined ? opened.use(await openMailCatcher()) : undefined;
	const mailUrl = settings.mailUrl ?? catcher?.url;
	const { checkout, declineAboveMinor } = settings;
	const telemetry = await telemetryOf(settings, directory);
	const fleet = opened.use(
		await run(configuredShop({ checkout, declineAboveMinor, ...(mailUrl && { mailUrl }) }), {
			dataDir: directory,
			logLevel: settings.logLevel,
			...(telemetry && { telemetry: telemetry.feature }),
			...(await databasesOf(settings)),
		}),
	);
	const operator = await operatorToken(fleet, directory);
	const { disk } = fleet.host;
	// Written before the gateway opens, so that the file exists for every script that waits for the
	// shop.
	await writeWhole(disk, directory, 'pid', `${processId}\n`, 0o644);
	opened.defer(() => disk.remove(join(directory, 'pid')));

	const auth = credentials(
		bearerToken({ token: operator.token, principal: operatorPrincipal }),
		await customerTokens(fleet),
	);
	const server = opened.use(
		await gateway(fleet, {
			listener,
			auth,
			transforms,
			graphql: { links },
			pages: [{ at: '/', directory: storefront, fallback }],
			rates: [
				{ by: 'address', requests: settings.requestsPerMinute, perSeconds: 60 },
				{ by: 'principal', requests: Math.ceil(settings.requestsPerMinute / 2), perSeconds: 60 },
			],
			grpc: { lock: JSON.parse(await readFile(lockFile, 'utf8')) },
			...(settings.tls && { tls: { certificate: settings.tls, privateKey: settings.tls } }),
			trustedProxies: settings.trustedProxies.split(',').filter((proxy) => proxy !== ''),
		}),
	);
	if (telemetry?.collector) {
		opened.use(
			openConsole({
				collector: telemetry.collector,
				directory: join(directory, 'telemetry'),
				auth,
				// Once other machines can reach the shop, its console asks for the operator's token.
				isDevelopment: listener.address.host === '127.0.0.1' && settings.trustedProxies === '',
				dataDirectories: () => [directory],
				warn: (message) => fleet.telemetry.log('warn', message),
			}),
		);
	}
	const close = opened.move();
	return {
		url: server.url,
		operationsUrl: fleet.operationsUrl,
		consoleUrl: telemetry?.collector?.url,
		mailsUrl: catcher?.url,
		operator,
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

async function telemetryOf(
	{ telemetry: url }: Settings,
	data: string,
): Promise<EmbeddedCollector | undefined> {
	if (url === 'off') return undefined;
	if (url === undefined) return embeddedCollector({ directory: join(data, 'telemetry') });
	const { openTelemetry } = await import('@flotilla/opentelemetry');
	return { feature: openTelemetry({ url }), collector: undefined };
}

/** Adds to an error how to choose another port if this one is in use. */
async function listenAt({ host, port }: Settings): Promise<GatewayListener> {
	try {
		return await listen({ host, port });
	} catch (error) {
		if (!isFlotillaError(error, 'FLOTILLA_ADDRESS_IN_USE')) throw error;
		const message = `Another process uses port ${port}. To use another one: \`npm start -- --port 0\`, or SHOP_PORT=0.`;
		throw new FlotillaError('FLOTILLA_ADDRESS_IN_USE', message, { cause: error });
	}
}

/** Imports the PostgreSQL client only if it is used, because most shops start with SQLite. */
async function databasesOf({
	database: url,
	member = '',
	members = '',
}: Settings): Promise<Pick<RunOptions, 'databases'>> {
	const isMember = member !== '' || members !== '';
	if (url === undefined) return isMember ? { databases: replicated({ member, members }) } : {};
	if (isMember)
		throw new FlotillaError('FLOTILLA_CONFIGURATION', "Set either 'members' or 'database'.");
	const { postgres } = await import('@flotilla/postgres');
	return { databases: postgres({ url, prefix: 'shop_' }) };
}
