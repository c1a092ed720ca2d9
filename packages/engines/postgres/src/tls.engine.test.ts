import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { postgres } from './postgres-databases.ts';
import { type TestServers, testServers } from './testing-server.ts';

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

/** Makes a certificate that is its own authority. */
async function certify({ directory, owner }: TestServers, name: string, subject: string) {
	const certificate = join(directory, `${name}.crt`);
	const key = join(directory, `${name}.key`);
	const names = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=${subject}`];
	const files = ['-out', certificate, '-keyout', key];
	const made = ['req', '-x509', '-newkey', 'ed25519', '-noenc', ...names, ...files];
	await promisify(execFile)('openssl', made, owner);
	return { certificate, key };
}
