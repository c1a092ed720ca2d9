import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Mails that it keeps; the oldest ones go first. */
const MAILS_MAX = 200;
const MAIL_CHARACTERS = 100_000;

interface Mail {
	readonly to: string;
	readonly subject: string;
	readonly text: string;
}

/** A mail server for development: it shows the mails in a browser instead of sending them. */
export interface MailCatcher extends AsyncDisposable {
	/** Where mails are posted, and where they are shown. */
	readonly url: string;
}

export async function openMailCatcher(): Promise<MailCatcher> {
	const mails = new Map<string, Mail>();
	const server = createServer(async (request, response) => {
		if (request.method !== 'POST') {
			response.setHeader('content-type', 'text/html; charset=utf-8');
			response.setHeader(
				'content-security-policy',
				"default-src 'none'; style-src 'unsafe-inline'",
			);
			response.end(pageOf([...mails.values()].reverse()));
			return;
		}
		const mail = mailOf(await bodyOf(request).catch(() => ''));
		response.statusCode = mail === undefined ? 422 : 202;
		// A mail that comes again has the same key.
		const key = String(request.headers['idempotency-key']);
		if (mail !== undefined && !mails.has(key)) mails.set(key, mail);
		const [oldest] = mails.keys();
		if (mails.size > MAILS_MAX && oldest !== undefined) mails.delete(oldest);
		response.end();
	});
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	return {
		url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
		[Symbol.asyncDispose]: async () => {
			server.close();
			server.closeAllConnections();
		},
	};
}

async function bodyOf(request: IncomingMessage): Promise<string> {
	let body = '';
	for await (const part of request.setEncoding('utf8')) {
		if (body.length <= MAIL_CHARACTERS) body += part;
	}
	return body;
}

function mailOf(body: string): Mail | undefined {
	if (body.length > MAIL_CHARACTERS) return undefined;
	try {
		const { to, subject, text } = JSON.parse(body);
		return { to: String(to), subject: String(subject), text: String(text) };
	} catch {
		return undefined;
	}
}

function pageOf(mails: readonly Mail[]): string {
	const shown = mails.map(
		({ to, subject, text }) =>
			`<article><h2>${escaped(subject)}</h2><p>To ${escaped(to)}</p><pre>${escaped(text)}</pre></article>`,
	);
	return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Mails of the shop</title>
<style>
	body { max-width: 40rem; margin: 2rem auto; padding: 0 1rem; font: 1rem/1.5 system-ui; }
	article { border-top: 1px solid #888; }
</style>
<h1>Mails of the shop</h1>
${shown.join('\n') || '<p>There are none yet. A confirmed order sends one: load this page again.</p>'}
</html>
`;
}

function escaped(text: string): string {
	return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}
