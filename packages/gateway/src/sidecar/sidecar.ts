import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { FlotillaError } from 'flotilla';
import type { ContractsLock, ExternalClient } from 'flotilla/internal';
import { openClient } from '../external/open-client.ts';
import { withoutEchoes } from './echoed-secrets.ts';
import { isBusy, isRefused } from './handlers.ts';
import { checkHealth } from './health.ts';
import type { SidecarService, SidecarSettings } from './options.ts';
import { freePorts, ServerProcess, type ServerProcessParts } from './server-process.ts';
import { type EndpointParts, SidecarEndpoint } from './sidecar-endpoint.ts';

export interface SidecarParts
	extends Pick<EndpointParts, 'emit' | 'invoke'>,
		Pick<ServerProcessParts, 'clock' | 'log'> {
	readonly settings: SidecarSettings;
	/** Where a started server may keep files. */
	readonly dataDirectory: string;
}

/** A server at its current address. */
interface Connection {
	readonly url: string;
	readonly eventsUrl: string;
	readonly client: ExternalClient;
}

const KEPT_BODY_LENGTH = 512;

/** Both directions between an instance of an external service and its server. */
export class Sidecar {
	readonly #service: SidecarService;
	readonly #parts: SidecarParts;
	readonly #token: string;
	#endpoint: SidecarEndpoint | undefined;
	#process: ServerProcess | undefined;
	#connection: Connection | undefined;

	constructor(service: SidecarService, parts: SidecarParts) {
		this.#service = service;
		this.#parts = parts;
		this.#token = parts.settings.token ?? randomBytes(32).toString('hex');
	}

	/** @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: the server is starting. */
	get client(): ExternalClient {
		return this.#connected().client;
	}

	/** Resolves when a server that it starts is healthy. One that runs elsewhere may come later. */
	async start(): Promise<void> {
		const { settings, dataDirectory, clock, log } = this.#parts;
		const { url, eventsUrl = url, listen } = settings;
		if (url === undefined || listen !== undefined) {
			this.#endpoint = new SidecarEndpoint(this.#service, { ...this.#parts, token: this.#token });
			await this.#endpoint.listen(listen ?? '127.0.0.1:0');
		}
		if (url !== undefined) {
			this.#connection = await this.#connect(url, eventsUrl as string);
			return;
		}
		const { contract, server } = this.#service;
		await mkdir(dataDirectory, { recursive: true, mode: 0o700 });
		this.#process = new ServerProcess({
			name: contract.name,
			command: server.command as readonly string[],
			directory: server.options.directory,
			clock,
			log,
			prepare: () => this.#prepare(),
		});
		await this.#process.start();
	}

	/** Rejects unless the server works. */
	async checkHealth(): Promise<void> {
		await checkHealth(this.#connected().url, this.#service.server.protocol);
	}

	/** Posts a CloudEvent. Only a failure of the event itself may park its key, so an outage has another code. */
	async deliver(json: string, headers: object, timeoutMs: number): Promise<void> {
		const subject = `The server of '${this.#service.contract.name}'`;
		const response = await fetch(`${this.#connected().eventsUrl}/events`, {
			method: 'POST',
			headers: {
				authorization: `Bearer ${this.#token}`,
				...headers,
				'content-type': 'application/cloudevents+json',
			},
			body: json,
			redirect: 'manual',
			signal: AbortSignal.timeout(timeoutMs),
		}).catch((cause) => {
			if (!isRefused(cause)) throw new Error(`${subject} has not responded.`, { cause });
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', `${subject} cannot be reached.`, { cause });
		});
		const { ok, status } = response;
		const body = await startOf(response);
		if (ok) return;
		const message = `${subject} has responded with ${status}`;
		if (status !== 409 && isBusy(status))
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', `${message}.`);
		const emitters = Object.values(this.#service.needs);
		throw new Error(`${message}: ${withoutEchoes(body, JSON.parse(json).data, emitters)}`);
	}

	async close(): Promise<void> {
		await this.#process?.close();
		this.#connection?.client.close();
		await this.#endpoint?.close();
	}

	#connected(): Connection {
		if (this.#connection !== undefined) return this.#connection;
		const message = `The server of '${this.#service.contract.name}' is starting.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}

	async #connect(url: string, eventsUrl: string): Promise<Connection> {
		const { contract, protocol, options } = this.#service.server;
		const client = await openClient(
			contract,
			{
				protocol,
				lock: options.lock as ContractsLock | undefined,
				...(options.responseBytes !== undefined && { responseBytes: options.responseBytes }),
				headers: () => ({ authorization: `Bearer ${this.#token}` }),
			},
			{ url },
		);
		const trimmed = (text: string): string => text.replace(/\/+$/, '');
		return { url: trimmed(url), eventsUrl: trimmed(eventsUrl), client };
	}

	/** Each start gets new ports, because another program may have taken those of the last one. */
	async #prepare(): ReturnType<ServerProcessParts['prepare']> {
		const { protocol } = this.#service.server;
		const ports = await freePorts(protocol === 'grpc' ? 2 : 1);
		const [url, eventsUrl = url] = ports.map((port) => `http://127.0.0.1:${port}`);
		const connection = await this.#connect(url as string, eventsUrl as string);
		return {
			variables: {
				HOST: '127.0.0.1',
				PORT: `${ports[0]}`,
				...(protocol === 'grpc' && { EVENTS_PORT: `${ports[1]}` }),
				SIDECAR_URL: this.#endpoint?.url as string,
				SIDECAR_TOKEN: this.#token,
				DATA_DIRECTORY: resolve(this.#parts.dataDirectory),
			},
			check: () => checkHealth(connection.url, protocol),
			onHealthy: () => {
				this.#connection = connection;
			},
			onEnd: () => {
				this.#connection = undefined;
				connection.client.close();
			},
		};
	}
}

async function startOf({ body }: Response): Promise<string> {
	const decoder = new TextDecoder();
	let text = '';
	try {
		for await (const chunk of body ?? []) {
			text += decoder.decode(chunk, { stream: true });
			if (text.length >= KEPT_BODY_LENGTH) break;
		}
	} catch {
		// The status has decided the delivery.
	}
	return text.slice(0, KEPT_BODY_LENGTH);
}
