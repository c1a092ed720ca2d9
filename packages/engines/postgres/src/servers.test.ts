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
