/** Returns the value of a cookie in a `Cookie` header, as it was sent (RFC 6265, section 5.4). */
export function cookieValue(header: string | undefined, name: string): string | undefined {
	const start = `${name}=`;
	return header
		?.split(/; */)
		.find((one) => one.startsWith(start))
		?.slice(start.length);
}
