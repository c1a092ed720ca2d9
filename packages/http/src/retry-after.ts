/** Reads the header `Retry-After` (RFC 9110, section 10.2.3). */
export function retryAfterMsOf(header: string | null): number | undefined {
	if (header === null) return undefined;
	const ms = /^\d{1,9}$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now();
	return ms >= 0 ? ms : undefined;
}
