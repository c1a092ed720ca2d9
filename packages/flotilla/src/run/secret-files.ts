// Imported only by a process that has a secret in a file.

import type { FlotillaError } from '../errors/flotilla-error.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { TlsOptions } from '../host/network.ts';
import { checkProcessTokens, checkTokens, namesFile, type Tokens } from '../host/secrets.ts';
import { keepingLastValid, secretReader } from '../node/secret-file.ts';
import { secureContext } from '../node/tls-options.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { TransportOptions } from '../transport/discovery/peers.ts';
import { bareMessage } from '../transport/error-body.ts';
import { runLimits } from './limits.ts';
import type { RunOptions } from './run-options.ts';

const pemKeys = ['certificate', 'privateKey', 'authority'] as const;

/** Keeps the tokens and certificates of a process current. It polls their files, so that no request reads one. */
export class SecretFiles {
	/** The options of the same names, with the secrets in place of their files. */
	readonly transport: TransportOptions | undefined;
	readonly adminToken: Tokens | undefined;
	readonly encryptionKey: Tokens | undefined;
	readonly #polls: (() => void)[] = [];
	#task: BackgroundTask | undefined;
	#telemetry: Telemetry | undefined;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a file or its secret is unusable. */
	constructor({
		transport,
		adminToken,
		encryptionKey,
	}: Pick<RunOptions, 'transport' | 'adminToken' | 'encryptionKey'>) {
		const token = this.#followTokens('transport.token', transport?.token, (next) =>
			checkProcessTokens(next, this.adminToken),
		);
		this.adminToken = this.#followTokens('adminToken', adminToken, (next) =>
			checkProcessTokens(token, next),
		);
		this.encryptionKey = this.#followTokens('encryptionKey', encryptionKey, (next) =>
			checkTokens("'encryptionKey'", next),
		);
		const tls = transport?.tls && this.#followTls(transport.tls);
		this.transport = transport && { ...transport, ...(token && { token }), ...(tls && { tls }) };
	}

	start(clock: Clock, telemetry: Telemetry): void {
		this.#telemetry = telemetry;
		const run = (): void => {
			for (const poll of this.#polls) poll();
		};
		this.#task = new BackgroundTask({ clock, intervalMs: runLimits.secretPollIntervalMs, run });
		this.#task.start();
	}

	async close(): Promise<void> {
		await this.#task?.close();
	}

	#followTokens(
		setting: string,
		given: Tokens | undefined,
		check: (tokens: string) => void,
	): Tokens | undefined {
		if (!namesFile(given)) return given;
		const read = secretReader(`'${setting}'`, given);
		let current: string;
		this.#follow(setting, read, (next) => {
			check(next);
			current = next;
		});
		return () => current;
	}

	/** The files change together: a new certificate waits for its key. */
	#followTls(given: TlsOptions): TlsOptions {
		const readers = pemKeys.flatMap((key) => {
			const setting = given[key];
			return namesFile(setting)
				? { key, read: secretReader(`'transport.tls.${key}'`, setting) }
				: [];
		});
		if (readers.length === 0) return given;
		const listeners = new Set<(renewed: TlsOptions) => void>();
		const current: TlsOptions = {
			...given,
			onRenewal: (listener) => {
				listeners.add(listener);
				return () => void listeners.delete(listener);
			},
		};
		const readAll = () => Object.fromEntries(readers.map(({ key, read }) => [key, read()]));
		this.#follow('transport.tls', readAll, (next) => {
			secureContext({ ...current, ...next });
			// Each new outgoing connection reads this object.
			Object.assign(current, next);
			for (const listener of listeners) listener(current);
		});
		return current;
	}

	/** Calls `use` with the secret now, and after each change. It throws to reject the secret. */
	#follow<T>(setting: string, read: () => T, use: (secret: T) => void): void {
		let used: string | undefined;
		const update = (): void => {
			const secret = read();
			if (JSON.stringify(secret) === used) return;
			use(secret);
			used = JSON.stringify(secret);
			this.#telemetry?.log('info', 'a changed secret is in use', { setting });
		};
		const warn = (error: FlotillaError): void =>
			this.#telemetry?.log('warn', 'a changed secret is rejected, so the old one stays', {
				setting,
				error: bareMessage(error),
			});
		this.#polls.push(keepingLastValid(update, warn));
	}
}
