import { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import { alternativeNames } from './peer-identity.ts';

/**
 * Returns a `fetch` for the operations ports of a mesh. It speaks TLS whatever the URL says, and sends nothing unless the
 * certificate is that of a gateway or of the control plane: any other process could collect the operator token.
 *
 * @param authorities Returns those of the mesh, as PEM.
 */
export function meshFetch(
	authorities: () => string,
): (url: string, init: RequestInit) => Promise<Response> {
	return (url, { method, headers, body, signal }) =>
		new Promise((resolve, reject) => {
			const ca = authorities();
			const options = {
				method,
				headers: Object.fromEntries(new Headers(headers)),
				...(signal && { signal }),
				ca,
				agent: false,
				rejectUnauthorized: true,
				checkServerIdentity: (_: string, peer: PeerCertificate) => checkOperatorPeer(peer, ca),
			};
			const { host, pathname } = new URL(url);
			// An `import` would load Node's whole HTTP client into every process.
			const { request } = process.getBuiltinModule('node:https');
			request(`https://${host}${pathname}`, options, (response) => {
				const init = { status: response.statusCode ?? 500 };
				const whole = response.toArray().then((parts) => new Response(Buffer.concat(parts), init));
				resolve(whole);
			})
				.on('error', reject)
				.end(body);
		});
}

function checkOperatorPeer({ subjectaltname }: PeerCertificate, ca: string): Error | undefined {
	const [root = ''] = alternativeNames(new X509Certificate(ca).subjectAltName);
	const accepted = [`DNS:gateway.${root.replace('URI:spiffe://', '')}`, `${root}/control-plane`];
	const names = alternativeNames(subjectaltname);
	if (names.some((name) => accepted.includes(name))) return undefined;
	return new Error(`its certificate is for ${names.join(', ')}, which is no gateway`);
}
