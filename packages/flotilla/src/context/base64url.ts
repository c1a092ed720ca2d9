/** Encodes bytes, or text in UTF-8 (RFC 4648, section 5). */
export function base64url(data: Uint8Array | string): string {
	return Buffer.from(data as Uint8Array).toString('base64url');
}
