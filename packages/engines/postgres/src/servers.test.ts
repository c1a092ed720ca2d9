import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isFlotillaError } from 'flotilla';
import { Servers } from './servers.ts';

const subject = 'the url';

test('each server gets the user, the database and the settings of the URL', async () => {
	const url =
		'postgres://ann:s%2Cx@a:1,b,[::1]:3/shop?target_session_attrs=read-write&sslmode=require';
	const servers = new Servers(url, subject);
	const tried: string[] = [];
	const reject = async (one: string): Promise<never> => {
		tried.push(one);
		throw new Error('it is unavailable');
	};
	await assert.rejects(servers.connect(reject), {
		code: 'FLOTILLA_DATABASE_UNAVAILABLE',
		message: /a:1: it is unavailable; b:5432: it is unavailable; \[::1\]:3: it is unavailable/,
	});
	assert.deepEqual(
		tried,
		['a:1', 'b', '[::1]:3'].map((host) => `postgres://ann:s%2Cx@${host}/shop?sslmode=require`),
	);
});

test('the server that accepted the last connection is the first to be asked', async () => {
	const servers = new Servers('postgres://a,b,c', subject);
	const asked: string[] = [];
	const only = (host: string) => async (url: string) => {
		asked.push(new URL(url).hostname);
		if (!url.endsWith(host)) throw new Error('it is unavailable');
	};
	await servers.connect(only('b'));
	await servers.connect(only('b'));
	await servers.connect(only('a'));
	assert.equal(asked.join(''), 'abbba');
});

test('the parameters host and port replace those of the URL, and may name a socket', () => {
	const addresses = {
		'postgres://ann:x@/shop?host=/cloudsql/p:r:i': '/cloudsql/p:r:i:5432',
		'postgres://%2Frun%2Fpostgresql:6432/shop': '/run/postgresql:6432',
		'postgres://a:1/shop?host=b,::1': 'b:1,[::1]:1',
		'postgres:///shop?host=a,b&port=1,2': 'a:1,b:2',
	};
	for (const [url, expected] of Object.entries(addresses)) {
		assert.equal(new Servers(url, subject).addresses, expected);
	}
});

test('an unsupported parameter is rejected by name, with a remedy', () => {
	const parameters = [
		'gssencmode=require',
		'sslmode=s3cret',
		'schema=a',
		'work_mem=1',
		'constructor=1',
	];
	for (const parameter of parameters) {
		assert.throws(
			() => new Servers(`postgres://a/shop?${parameter}`, subject),
			({ message }: Error) =>
				new RegExp(`'${parameter.split('=')[0]}'\\. Remove`).test(message) &&
				!message.includes('s3cret'),
		);
	}
});

const parametersOf = (url: string): Promise<Record<string, string>> =>
	new Servers(url, subject).connect(async (one) => Object.fromEntries(new URL(one).searchParams));

test('as in libpq, the last of equal parameters counts, and a plus in a password is no space', async () => {
	const servers = new Servers('postgres://a?sslmode=disable&sslmode=verify-full', subject);
	assert.equal(await servers.connect(async (url) => url), 'postgres://a?sslmode=verify-full');
	assert.equal(new Servers('postgres://a?host=b&host=c', subject).addresses, 'c:5432');
	assert.deepEqual(await parametersOf('postgres://a?password=a+b%2B&options=-c+jit%3Doff'), {
		password: 'a+b+',
		options: '-c jit=off',
	});
});

test('a variable of libpq that secures a connection is a default, or is rejected by name', async (t) => {
	const env = { PGSSLROOTCERT: '/etc/ca.pem', PGCHANNELBINDING: 'require', PGSSLMODE: 'require' };
	const variables = t.mock.property(process, 'env', env);
	assert.deepEqual(await parametersOf('postgres://a?sslmode=verify-full'), {
		sslmode: 'verify-full',
		sslrootcert: '/etc/ca.pem',
		channel_binding: 'require',
	});
	assert.equal((await parametersOf('postgres://a?ssl=true')).sslmode, undefined);
	for (const name of ['PGSSLMODE', 'PGGSSENCMODE', 'PGREQUIREAUTH']) {
		variables.mock.mockImplementation({ [name]: 'verify_full' });
		assert.throws(() => new Servers('postgres://a', subject), {
			code: 'FLOTILLA_CONFIGURATION',
			message: new RegExp(`The variable ${name} gives `),
		});
	}
});

test('a function is asked for each connection, and its failure is an outage', async () => {
	const passwords = ['first', 'second'];
	const servers = new Servers(
		async () => `postgres://ann:${passwords.shift() ?? assert.fail('the vault is sealed')}@a`,
		subject,
	);
	const passwordOf = async (url: string) => new URL(url).password;
	assert.equal(await servers.connect(passwordOf), 'first');
	assert.equal(await servers.connect(passwordOf), 'second');
	await assert.rejects(servers.connect(passwordOf), {
		code: 'FLOTILLA_DATABASE_UNAVAILABLE',
		message: /the vault is sealed/,
	});
});

test('a URL that names no server for services is rejected without its password', () => {
	const wrong = [
		'',
		'http://a',
		'postgres://ann:s3cret@a:1,b:x/db',
		'postgres://ann:s3cret/@a:1',
		'postgres://ann:s3cret@a:99999',
		'postgres://ann:s3cret%@a',
		'postgres://a/%zz',
		'postgres://ann:s3cret@a,b/db?target_session_attrs=standby',
	];
	for (const url of wrong) {
		assert.throws(
			() => new Servers(url, subject),
			(error: Error) =>
				isFlotillaError(error, 'FLOTILLA_CONFIGURATION') && !error.message.includes('s3cret'),
		);
	}
});
