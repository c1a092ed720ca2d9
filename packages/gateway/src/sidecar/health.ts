import { once } from 'node:events';
import { connect } from 'node:http2';
import { FlotillaError } from 'flotilla';
import { sidecarLimits } from './limits.ts';

/** Rejects unless `GET /health` succeeds, or a gRPC server completes the handshake of HTTP/2. */
export async function checkHealth(url: string, protocol: 'http' | 'grpc'): Promise<void> {
	const signal = AbortSignal.timeout(sidecarLimits.checkMs);
	try {
		if (protocol === 'grpc') {
			const session = connect(new URL(url).origin).on('error', () => {});
			await once(session, 'remoteSettings', { signal }).finally(() => session.destroy());
			return;
		}
		const response = await fetch(`${url}/health`, { signal, redirect: 'manual' });
		await response.body?.cancel();
		if (!response.ok) throw new Error(`GET /health got the status ${response.status}`);
	} catch (cause) {
		const reason = (cause as Error).cause ?? cause;
		const message = `The server at ${url} is not healthy: ${(reason as Error).message}.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
	}
}
