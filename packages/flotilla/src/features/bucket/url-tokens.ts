import type { Grant } from '../../call/files/file-server.ts';
import { base64url } from '../../context/base64url.ts';
import { sql } from '../../database/statements/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';

export type Claims =
	| Extract<Grant, { readonly method: 'PUT' }>
	| ({ readonly method: 'GET'; readonly inline: boolean } & Readonly<
			Record<'tenant' | 'id' | 'name' | 'type', string>
	  >);

/** The tokens in signed URLs. They are encrypted, so a URL reveals neither the tenant nor the id of its object. */
export class UrlTokens {
	readonly #database: Database;
	readonly #host: Host;
	#secret: Uint8Array | undefined;

	constructor(database: Database, host: Host) {
		this.#database = database;
		this.#host = host;
	}

	async sign(claims: Claims, expiresInMs: number): Promise<string> {
		const { crypto, clock } = this.#host;
		const text = JSON.stringify([Math.floor(clock.wallMs()) + expiresInMs, claims]);
		return base64url(crypto.encrypt(await this.#key(), text));
	}

	/** @throws {FlotillaError} `FLOTILLA_SIGNED_URL_INVALID` */
	async verify(token: string): Promise<Claims> {
		const { crypto, clock } = this.#host;
		const bytes = crypto.decrypt(await this.#key(), Buffer.from(token, 'base64url'));
		if (bytes === undefined)
			throw new FlotillaError(
				'FLOTILLA_SIGNED_URL_INVALID',
				'The signature of the URL is invalid.',
			);
		const [expiresAtMs, claims] = JSON.parse(new TextDecoder().decode(bytes));
		if (clock.wallMs() < expiresAtMs) return claims;
		throw new FlotillaError('FLOTILLA_SIGNED_URL_INVALID', 'The URL has expired.');
	}

	/** All instances share the secret of the one that has needed it first. */
	async #key(): Promise<Uint8Array> {
		this.#secret ??= await this.#database.transaction(async (session) => {
			const own = base64url(this.#host.crypto.randomBytes(32));
			await session.query(
				sql`insert into flotilla_file_secrets (number, secret) values (1, ${own}) on conflict do nothing`,
			);
			const { rows } = await session.query(
				sql`select secret from flotilla_file_secrets where number = 1`,
			);
			return Buffer.from(String(rows[0]?.secret), 'base64url');
		});
		return this.#secret;
	}
}
