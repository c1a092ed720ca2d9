import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { sql } from 'flotilla';
import { PostgresConnection } from './connection.ts';
import { postgres } from './postgres-databases.ts';
import { StatementTexts } from './statement-texts.ts';
import { runAsAdministrator, type TestServers, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

test('verify-full accepts the certificate of the server, and rejects every other', {
	skip,
}, async (t) => {
	await using servers = await testServers(server ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	const own = await certify(servers, 'own', 'DNS:localhost');
	const other = await certify(servers, 'other', 'DNS:localhost');
	const settings = ['ssl=on', `ssl_cert_file=${own.certificate}`, `ssl_key_file=${own.key}`];
	const { port } = await servers.start(settings);

	const isEncrypted = async (host: string, query: string): Promise<unknown> => {
		const url = `postgres://postgres@${host}:${port}/postgres?${query}`;
		const database = await postgres({ url, layout: 'schema' }).open('orders', { directory: '' });
		try {
			const text = 'select ssl from pg_stat_ssl where pid = pg_backend_pid()';
			const { rows } = await database.snapshot((s) => s.query({ strings: [text], values: [] }));
			return rows[0]?.ssl;
		} finally {
			await database.close();
		}
	};
	const verified = (certificate: string): string =>
		`sslmode=verify-full&sslrootcert=${encodeURIComponent(certificate)}`;

	assert.equal(await isEncrypted('localhost', verified(own.certificate)), true);
	const rejected = [
		{ host: 'localhost', query: verified(other.certificate), reason: /self-signed|signature/ },
		{ host: 'localhost', query: 'sslmode=verify-full', reason: /self-signed/ },
		// It is valid for the name alone.
		{
			host: '127.0.0.1',
			query: verified(own.certificate),
			reason: /127\.0\.0\.1 is not in the cert/,
		},
	];
	for (const { host, query, reason } of rejected) {
		await assert.rejects(isEncrypted(host, query), {
			code: 'FLOTILLA_DATABASE_UNAVAILABLE',
			message: reason,
		});
	}
});

test('the TLS parameters of a URL work as in libpq', { skip }, async (t) => {
	await using servers = await testServers(server ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	const own = await certify(servers, 'own', 'DNS:elsewhere');
	const client = await certify(servers, 'certified', 'DNS:certified');
	const rules = join(servers.directory, 'hba.conf');
	const methods = { certified: 'cert', bound: 'scram-sha-256', careless: 'password' };
	const lines = Object.entries(methods).map(
		([role, method]) => `hostssl all ${role} all ${method}`,
	);
	await writeFile(rules, [...lines, 'host all postgres all trust'].join('\n'));
	const { port, url } = await servers.start([
		'ssl=on',
		`ssl_cert_file=${own.certificate}`,
		`ssl_key_file=${own.key}`,
		`ssl_ca_file=${client.certificate}`,
		`hba_file=${rules}`,
	]);
	for (const role of Object.keys(methods)) {
		await runAsAdministrator(url, `create role ${role} login superuser password 'secret'`);
	}
	const outcomeOf = async (user: string, query: string): Promise<string> => {
		try {
			const connection = await PostgresConnection.open({
				url: `postgres://${user}:secret@127.0.0.1:${port}/postgres?${query}`,
				name: 'orders',
				physicalName: 'orders',
				statementTimeoutMs: 30_000,
				texts: new StatementTexts(),
			});
			const { rows } = await connection.execute(sql`
				select ssl, current_setting('work_mem') as memory, current_setting('application_name') as name
				from pg_stat_ssl where pid = pg_backend_pid()`);
			await connection.close();
			return `${rows[0]?.ssl ? 'encrypted' : 'plain'} ${rows[0]?.memory} ${rows[0]?.name}`;
		} catch (error) {
			return String(error);
		}
	};
	const cases: readonly (readonly [user: string, query: string, outcome: RegExp])[] = [
		['postgres', 'options=-c%20work_mem%3D9MB&application_name=shop', /^plain 9MB shop$/],
		['postgres', 'sslmode=prefer', /^encrypted/],
		['postgres', 'sslmode=require', /^encrypted/],
		['postgres', `sslmode=verify-ca&sslrootcert=${own.certificate}`, /^encrypted/],
		['postgres', `sslmode=verify-ca&sslrootcert=${client.certificate}`, /self-signed/],
		['postgres', `sslmode=require&sslrootcert=${own.certificate}`, /is not in the cert/],
		['postgres', 'ssl=true', /self-signed/],
		['postgres', 'sslcert=/missing.pem', /FLOTILLA_CONFIGURATION.*'sslcert'/],
		['bound', '', /^encrypted/],
		['bound', 'sslmode=disable', /no encryption/],
		['bound', 'sslmode=require&channel_binding=require', /^encrypted/],
		['careless', 'sslmode=require&channel_binding=require', /channel_binding=require, but/],
		['postgres', 'sslmode=require&channel_binding=require', /channel_binding=require, but/],
		[
			'certified',
			`sslmode=require&sslcert=${client.certificate}&sslkey=${client.key}`,
			/^encrypted/,
		],
		['certified', 'sslmode=require', /valid client certificate/],
	];
	for (const [user, query, outcome] of cases) {
		assert.match(await outcomeOf(user, query), outcome, `${user} ${query}`);
	}
});

/** Makes a certificate that is its own authority. */
async function certify({ directory, owner }: TestServers, name: string, subject: string) {
	const certificate = join(directory, `${name}.crt`);
	const key = join(directory, `${name}.key`);
	const names = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=${subject}`];
	const files = ['-out', certificate, '-keyout', key];
	// Channel binding needs a signature with a separate hash function.
	const made = ['req', '-x509', '-newkey', 'rsa:2048', '-noenc', ...names, ...files];
	await promisify(execFile)('openssl', made, owner);
	return { certificate, key };
}
