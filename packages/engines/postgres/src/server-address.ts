/** Returns `host:port` for the URL of one server. */
export function addressOf(url: string): string {
	const { hostname, port } = new URL(url);
	return `${decodeURIComponent(hostname)}:${port === '' ? 5_432 : port}`;
}
