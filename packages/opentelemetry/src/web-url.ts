import { FlotillaError } from 'flotilla';

/**
 * Checks the URL of a setting. The error does not repeat it, because it may hold a secret.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export function webUrl(owner: string, given: string): URL {
	const url = URL.parse(given);
	if (url !== null && /^https?:$/.test(url.protocol) && url.username + url.password === '')
		return url;
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`The URL of ${owner} must begin with http:// or https://, and have no user or password.`,
	);
}
