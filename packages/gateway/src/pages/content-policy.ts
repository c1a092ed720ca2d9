import { createHash } from 'node:crypto';

/**
 * The Content-Security-Policy of an HTML page: it may load only files from the same origin, run only inline
 * code that the file itself contains (named by its hash), and not be framed.
 *
 * @see https://www.w3.org/TR/CSP3/
 */
export function contentPolicyOf(html: string): string {
	const scripts = inline(html, /<script(?![^>]*\ssrc\s*=)[^>]*>([\s\S]*?)<\/script/gi);
	const styles = inline(html, /<style[^>]*>([\s\S]*?)<\/style/gi);
	return [
		"default-src 'self'",
		["script-src 'self'", ...scripts].join(' '),
		["style-src 'self'", ...styles].join(' '),
		// Pictures that the page itself has: from a response with a token, or inlined by its bundler.
		"img-src 'self' blob: data:",
		"object-src 'none'",
		"base-uri 'none'",
		"form-action 'self'",
		"frame-ancestors 'none'",
	].join('; ');
}

/** The hashes of all texts that the group of the pattern matches, without duplicates. */
function inline(html: string, pattern: RegExp): string[] {
	const hashes = [...html.matchAll(pattern)].map(([, content = '']) => {
		// Browsers hash the parsed text, in which all line ends are the same.
		const parsed = content.replaceAll(/\r\n?/g, '\n');
		return `'sha256-${createHash('sha256').update(parsed).digest('base64')}'`;
	});
	return [...new Set(hashes)];
}
