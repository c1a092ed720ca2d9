import { generateKeyPairSync, randomBytes, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';
import { importJWK, type JWK, SignJWT } from 'jose';
import type { Database } from '../peer-databases/database.ts';
import { openDatabase } from './database.ts';
import type { User } from './model.ts';
import { Rejection } from './rejection.ts';

export const TOKEN_ISSUER = 'shop';
const TOKEN_LIFETIME = '12h';

const MIGRATIONS = [
	`create table users (
		id text primary key,
		email text not null,
		name text not null,
		password_hash text not null,
		created_at_ms bigint not null
	)`,
	'create unique index users_by_email on users (lower(email))',
	"create table signing_key (slot text primary key check (slot = 'current'), jwk text not null)",
];

interface NewUser {
	readonly email: string;
	readonly name: string;
	readonly password: string;
}

export class Users {
	readonly #db: Database;
	// Checked if the address is unknown, so that both rejections take the same time.
	readonly #nobodysHash = hashPassword('the password of nobody');
	#signingKey: Promise<JWK> | undefined;

	private constructor(db: Database) {
		this.#db = db;
	}

	static async open(): Promise<Users> {
		return new Users(await openDatabase('users', MIGRATIONS));
	}

	async register({ email, name, password }: NewUser): Promise<User> {
		const passwordHash = await hashPassword(password);
		const user = { id: randomUUID(), email, name };
		const changes = await this.#db.run(
			`insert into users (id, email, name, password_hash, created_at_ms)
			values (?, ?, ?, ?, ?) on conflict do nothing`,
			user.id,
			email,
			name,
			passwordHash,
			Date.now(),
		);
		if (changes === 0) throw new Rejection(409, 'emailTaken', { email });
		return user;
	}

	async signIn({ email, password }: Omit<NewUser, 'name'>): Promise<{ token: string }> {
		const [account] = await this.#db.all<{ id: string; password_hash: string }>(
			'select id, password_hash from users where lower(email) = ?',
			email.toLowerCase(),
		);
		const hash = account?.password_hash ?? (await this.#nobodysHash);
		const matches = await verifyPassword(password, hash);
		if (account === undefined || !matches) throw new Rejection(401, 'wrongCredentials');
		const key = await this.#key();
		const token = await new SignJWT({ scope: 'user' })
			.setProtectedHeader({ alg: 'EdDSA', typ: 'JWT', kid: key.kid ?? '' })
			.setIssuer(TOKEN_ISSUER)
			.setSubject(account.id)
			.setIssuedAt()
			.setExpirationTime(TOKEN_LIFETIME)
			.sign(await importJWK(key, 'EdDSA'));
		return { token };
	}

	async keys(): Promise<{ keys: JWK[] }> {
		const { d: _, ...publicKey } = await this.#key();
		return { keys: [{ ...publicKey, alg: 'EdDSA', use: 'sig' }] };
	}

	#key(): Promise<JWK> {
		this.#signingKey ??= this.#db.transaction(async (t) => {
			const { privateKey } = generateKeyPairSync('ed25519');
			const fresh = { ...privateKey.export({ format: 'jwk' }), kid: randomUUID() };
			await t.run(
				`insert into signing_key (slot, jwk) values ('current', ?) on conflict do nothing`,
				JSON.stringify(fresh),
			);
			const [kept] = await t.all<{ jwk: string }>('select jwk from signing_key');
			return JSON.parse(kept?.jwk ?? '') as JWK;
		});
		return this.#signingKey;
	}
}

const derive = promisify<string, Buffer, number, object, Buffer>(scrypt);
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };

async function hashPassword(password: string): Promise<string> {
	const salt = randomBytes(16);
	const hash = await derive(password, salt, 32, COST);
	return `${salt.toString('base64')}$${hash.toString('base64')}`;
}

async function verifyPassword(password: string, stored: string): Promise<boolean> {
	const [salt = '', hash = ''] = stored.split('$');
	const derived = await derive(password, Buffer.from(salt, 'base64'), 32, COST);
	return timingSafeEqual(derived, Buffer.from(hash, 'base64'));
}
