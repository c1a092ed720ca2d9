import { once } from 'node:events';
import { connect } from 'node:http2';
import { FlotillaError } from 'flotilla';
import { isRefused } from './handlers.ts';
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
		if (!response.ok) throw new Error(`the status ${response.status}`);
	} catch (cause) {
		const check = protocol === 'grpc' ? 'the handshake of HTTP/2' : 'GET /health';
		const reason = signal.aborted
			? `no response within ${sidecarLimits.checkMs} ms`
			: reasonOf(cause);
		const message = `The server at ${url} is not healthy: ${check} got ${reason}.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
	}
}

function reasonOf(error: unknown): string {
	if (isRefused(error)) return 'no connection, because nothing listens there';
	return (((error as Error).cause ?? error) as Error).message;
}
