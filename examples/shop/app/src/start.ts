import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { openConsole } from '@flotilla/console';
import { bearerToken, credentials, type Verifier } from '@flotilla/gateway';
import { type Config, type ConfigSources, readConfig, serve } from '@flotilla/server';
import { Users } from '@shop/contracts';
import { fallback, directory as storefront } from '@shop/storefront';
import { tokenIssuer } from '@shop/users';
import { type Fleet, writeWhole } from 'flotilla/run';
import { configuredShop } from './app.ts';
import { customerTokens } from './customer-tokens.ts';
import { links } from './links.ts';
import { openMailCatcher } from './mail-catcher.ts';
import { checkOperatorToken, type OperatorToken, operatorToken } from './operator-token.ts';
import { defaultSettings, type ShopSettings } from './settings.ts';
import { transforms } from './transforms.ts';

const lockFile = new URL('../contracts.lock.json', import.meta.url);
const operatorPrincipal = { subject: 'operator', issuer: tokenIssuer, scopes: ['operator'] };

/** The running shop with its gateway. */
export interface OpenShop extends AsyncDisposable {
	/** The address for customers: `http://127.0.0.1:8080`. */
	readonly url: string;
	/** The address of the metrics: `http://127.0.0.1:9090`. */
	readonly operationsUrl: string | undefined;
	/** The address of its collector, if it has one. */
	readonly consoleUrl: string | undefined;
	/** Where the mails are shown; `undefined` when a mail server sends them. */
	readonly mailsUrl: string | undefined;
	readonly operator: OperatorToken;
}

/** Serves the shop, with a page for its mails and the console. If it rejects, everything is closed again. */
export async function openShop(
	given: Partial<ShopSettings> & Config,
	sources: ConfigSources = {},
): Promise<OpenShop> {
	const all = { ...defaultSettings, ...given };
	const { checkout, declineAboveMinor, requestsPerMinute, mailUrl: mailServer, ...overrides } = all;
	const config = { ...configOf(requestsPerMinute), ...overrides };
	const { dataDir = '', trustedProxies = [] } = await readConfig(config, sources);
	await checkOperatorToken(dataDir);

	await using opened = new AsyncDisposableStack();
	const catcher = mailServer === undefined ? opened.use(await openMailCatcher()) : undefined;
	const mailUrl = mailServer ?? catcher?.url;
	const app = configuredShop({ checkout, declineAboveMinor, ...(mailUrl && { mailUrl }) });
	let access: Access | undefined;
	const verifier = async (fleet: Fleet): Promise<Verifier> => {
		// Before the gateway opens, so that the file exists for every script that waits for the shop.
		await writeWhole(fleet.host.disk, dataDir, 'pid', `${process.pid}\n`, 0o644);
		access ??= await accessTo(fleet, dataDir);
		return access.auth;
	};
	const { fleet, gateway, collector } = opened.use(
		await serve({ ...config, app, auth: { verifier } }, sources),
	);
	opened.defer(() => fleet.host.disk.remove(join(dataDir, 'pid')));
	if (gateway === undefined || access === undefined) {
		throw new TypeError("The shop needs its own gateway and 'auth'. Unset 'serve' and 'auth'.");
	}
	opened.use(
		collector &&
			openConsole({
				collector,
				directory: join(dataDir, 'telemetry'),
				auth: access.auth,
				// Once other machines can reach the shop, its console asks for the operator's token.
				isDevelopment: gateway.address.host === '127.0.0.1' && trustedProxies.length === 0,
				dataDirectories: () => [dataDir],
				warn: (message) => fleet.telemetry.log('warn', message),
			}),
	);
	const close = opened.move();
	return {
		url: gateway.url,
		operationsUrl: fleet.operationsUrl,
		consoleUrl: collector?.url,
		mailsUrl: catcher?.url,
		operator: access.operator,
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

function configOf(requestsPerMinute: number): Config {
	return {
		// Not the directory of the lock, which `serve` would enforce: it lacks the optional mailer.
		projectDir: import.meta.dirname,
		dataDir: '.flotilla/shop',
		description:
			'Customers sign in for their token after `users.register`. The token of the operator is in the file `operator-token` of the data directory.',
		telemetry: 'local',
		transforms,
		grpc: { lock: JSON.parse(readFileSync(lockFile, 'utf8')) },
		graphql: { links },
		pages: [{ at: '/', directory: storefront, fallback }],
		rates: [
			{ by: 'address', requests: requestsPerMinute, perSeconds: 60 },
			{ by: 'principal', requests: Math.ceil(requestsPerMinute / 2), perSeconds: 60 },
		],
	};
}

interface Access {
	readonly operator: OperatorToken;
	/** Accepts the operator's token and those of customers. */
	readonly auth: Verifier;
}

async function accessTo(fleet: Fleet, dataDir: string): Promise<Access> {
	// Users runs in this process, so /v1/keys can have the key from the start.
	await fleet.client(Users).prepareKeys();
	const operator = await operatorToken(fleet, dataDir);
	const auth = credentials(
		bearerToken({ token: operator.token, principal: operatorPrincipal }),
		await customerTokens(fleet),
	);
	return { operator, auth };
}
