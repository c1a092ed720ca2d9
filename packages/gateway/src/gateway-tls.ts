import { constants } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { FlotillaError } from 'flotilla';
import { BackgroundTask } from 'flotilla/feature';
import { decodeText, RateLimiter } from 'flotilla/internal';
import type { Fleet, TlsOptions } from 'flotilla/run';
import { fixedLimits, type GatewayLimits } from './limits.ts';

/** The certificate of a gateway. A renewed one counts for new connections within seconds, without a restart. */
export interface GatewayTlsOptions {
	/** The PEM file of the certificate, followed by those of the authorities between it and the root. */
	readonly certificate: string;
	/** The PEM file of its private key. */
	readonly privateKey: string;
}

/** The certificates of a gateway inside a mesh, which renews them in memory. */
export interface RenewedTls {
	/** The texts that count now, with `authority` and `onRenewal`. */
	readonly current: () => TlsOptions;
	/** An HTTP/2 connection takes new requests for at most so long. Its client then shows its renewed certificate. */
	readonly connectionMs: number;
	/** Whether the handshake rejects clients without a certificate of the authority. */
	readonly isMutual: boolean;
}

interface GatewayTlsParts {
	readonly fleet: Fleet;
	readonly limits: GatewayLimits;
	readonly files: GatewayTlsOptions | RenewedTls;
	/** The PEM file of the authority of client certificates; without it, clients are not asked for one. */
	readonly authority: string | undefined;
}

/** Encrypts the connections of a gateway. */
export class GatewayTls {
	/** See `RenewedTls`. */
	readonly connectionMs: number | undefined;
	readonly #unsubscribe: (() => void) | undefined;
	readonly #parts: GatewayTlsParts;
	readonly #server: Server;
	readonly #warnings = new RateLimiter({ count: 1, periodMs: 60_000 });
	/** The content of all files. */
	#material: readonly string[];
	readonly #renewal: BackgroundTask;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a file is missing, or they do not fit together. */
	static async open(parts: GatewayTlsParts): Promise<GatewayTls> {
		try {
			return new GatewayTls(parts, await read(parts));
		} catch (cause) {
			const message = `The gateway cannot start: its TLS files cannot be used: ${(cause as Error).message}.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
		}
	}

	private constructor(parts: GatewayTlsParts, material: readonly string[]) {
		this.#parts = parts;
		this.#material = material;
		this.#renewal = new BackgroundTask({
			clock: parts.fleet.host.clock,
			intervalMs: fixedLimits.certificateCheckMs,
			run: () => this.#reload(),
		});
		this.#server = createServer({
			...contextOf(material),
			ALPNProtocols: ['h2', 'http/1.1'],
			handshakeTimeout: parts.limits.headersTimeoutMs,
			// Guests and holders of tokens have no certificate. The verifier checks the others.
			requestCert: material[2] !== undefined,
			rejectUnauthorized: 'isMutual' in parts.files && parts.files.isMutual,
		});
		this.#server.on('tlsClientError', (_, socket) => socket.destroy());
		const { files } = parts;
		if ('current' in files) {
			this.connectionMs = files.connectionMs;
			this.#unsubscribe = files
				.current()
				.onRenewal?.((renewed) => this.#server.setSecureContext(contextOf(materialOf(renewed))));
		} else this.#renewal.start(fixedLimits.certificateCheckMs);
	}

	/** Sets the function that gets each connection after its handshake. */
	onSecured(secured: (socket: TLSSocket) => void): void {
		this.#server.on('secureConnection', secured);
	}

	/** Begins the handshake of a connection, and closes it if that fails. */
	accept(socket: Socket): void {
		// A client that leaves during the handshake would stay half-open until its time limit.
		socket.allowHalfOpen = false;
		this.#server.emit('connection', socket);
	}

	close(): void {
		this.#unsubscribe?.();
		this.#renewal.stop();
	}

	/** Uses renewed files. While they do not fit together, such as between two writes, the old ones stay. */
	async #reload(): Promise<void> {
		try {
			const material = await read(this.#parts);
			if (material.some((text, index) => text !== this.#material[index])) {
				this.#server.setSecureContext(contextOf(material));
				this.#material = material;
				this.#parts.fleet.telemetry.log('info', 'the gateway uses a renewed certificate', {});
			}
		} catch (error) {
			this.#warn(error as Error);
		}
	}

	#warn({ message }: Error): void {
		const { host, telemetry } = this.#parts.fleet;
		if (this.#warnings.take('', host.clock.monotonicMs()) > 0) return;
		telemetry.log('warn', 'the renewed certificate cannot be used, so the old one stays', {
			error: message,
		});
	}
}

async function read({ files, authority }: GatewayTlsParts): Promise<readonly string[]> {
	if ('current' in files) return materialOf(files.current());
	const paths = [files.certificate, files.privateKey, ...(authority ? [authority] : [])];
	return Promise.all(paths.map(async (path) => decodeText(await readFile(path), path)));
}

function materialOf({ certificate = '', privateKey = '', authority = '' }: TlsOptions): string[] {
	return [certificate, privateKey, authority];
}

function contextOf([cert, key, ca]: readonly string[]) {
	// The verifiers rely on one certificate for each connection, and a second handshake could exchange it.
	const secureOptions = constants.SSL_OP_NO_RENEGOTIATION;
	return { cert, key, secureOptions, ...(ca !== undefined && { ca }) };
}
