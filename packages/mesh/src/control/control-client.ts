import { X509Certificate } from 'node:crypto';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { connectingTls, transportLimits } from 'flotilla/internal';
import type { TlsOptions } from 'flotilla/run';
import { Agent, fetch } from 'undici';
import { Control } from './contract.ts';
import { type ControlClient, controlPlaneName } from './messages.ts';

/** Calls a control plane with one certificate, or with none to join. No other process of the mesh can pass for it. */
export function controlClient(url: string, tls: TlsOptions): ControlClient {
	const root = new X509Certificate(tls.authority ?? '').subjectAltName?.slice('URI:'.length);
	const secure = connectingTls({ ...tls, serverName: `${root}/${controlPlaneName}` }, '');
	const dispatcher = new Agent({
		allowH2: false,
		connect: { ...secure, timeout: transportLimits.connectTimeoutMs } as never,
	});
	let failure: NodeJS.ErrnoException | undefined;
	const client = httpClient(Control, {
		baseUrl: url,
		attemptsMax: 1,
		fetch: async (target, init) => {
			failure = undefined;
			return fetch(target, { ...(init as object), dispatcher }).catch((error: Error) => {
				failure = (error.cause ?? error) as Error;
				throw error;
			}) as never;
		},
	});
	const explained = (cause: unknown): never => {
		if (failure === undefined) throw cause;
		const message = `The control plane at ${url} cannot be reached: ${failure.message}.`;
		const late = 'FLOTILLA_DEADLINE_EXCEEDED';
		const isSilent = failure.code === 'UND_ERR_CONNECT_TIMEOUT' || isFlotillaError(cause, late);
		throw new FlotillaError(isSilent ? late : 'FLOTILLA_UNAVAILABLE', message, { cause });
	};
	// The schemas of the contract check each value, but their types are not read-only.
	return {
		join: (input) => client.join(input).catch(explained),
		renew: (input) => client.renew(input).catch(explained),
		delegate: (input) => client.delegate(input).catch(explained),
		report: (report) => client.report(report as never).catch(explained),
		status: () => client.status().catch(explained) as never,
		follow: () => client.follow() as never,
		close: () => void dispatcher.destroy(),
	};
}
