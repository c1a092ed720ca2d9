import { randomBytes } from 'node:crypto';
import pg from 'pg';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';

/** The option `skip` of a test that needs PostgreSQL. */
export const noPostgres: string | false = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

export interface EmptyDatabase extends AsyncDisposable {
	readonly url: string;
	/** A connection beside those of the service. */
	readonly outside: pg.Client;
}

/** Creates a database, because the tables of a library are in the schema `public`. */
export async function emptyDatabase(): Promise<EmptyDatabase> {
	const name = `test_${randomBytes(4).toString('hex')}`;
	const owner = await connect(server);
	await owner.query(`create database ${name}`);
	// Far from UTC, with half hours and a summer time.
	await owner.query(`alter database ${name} set timezone = 'America/St_Johns'`);
	const url = Object.assign(new URL(server), { pathname: name }).href;
	const outside = await connect(url);
	return {
		url,
		outside,
		async [Symbol.asyncDispose]() {
			await outside.end();
			await owner.query(`drop database ${name} with (force)`);
			await owner.end();
		},
	};
}

async function connect(connectionString: string): Promise<pg.Client> {
	const client = new pg.Client({ connectionString });
	await client.connect();
	return client;
}
