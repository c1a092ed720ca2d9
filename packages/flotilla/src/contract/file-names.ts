// The names and types of files come from strangers, and end up in headers, on disks and in browsers.
import type { FileRules } from './file-fields.ts';

const binaryType = 'application/octet-stream';

/** File systems take 255 bytes, and a browser may add a number. */
const NAME_BYTES_MAX = 200;
/** Control characters, marks that reorder text, line separators, and the characters that Windows rejects. */
const UNSAFE = /[\p{Cc}\p{Bidi_Control}\u2028\u2029<>:"|?*]/gu;
const DEVICE = /^(?:con|prn|aux|nul|(?:com|lpt)[\d¹²³]) *(?:\.|$)/i;
const MEDIA_TYPE = /^[a-z\d][\w!#$&^.+-]{0,126}\/[a-z\d][\w!#$&^.+-]{0,126}$/;
/** Browsers run these as documents, scripts or styles, also from a `blob:` URL or as an attachment. */
const ACTIVE = /^multipart\/|html|[/+]xml$|\/xsl$|script|\/css$|\/wasm$|flash/;
/** Browsers show these without running any of their content in the origin. */
const PASSIVE =
	/^(?:image\/(?:png|jpeg|gif|webp|avif)|audio\/(?:mpeg|mp4|ogg|wav|webm)|video\/(?:mp4|ogg|webm)|application\/pdf|text\/plain)$/;

/** Returns a name that is safe as one segment of a path on every system. A safe name stays as it is. */
export function safeFileName(given: string): string {
	const last = given.slice(Math.max(given.lastIndexOf('/'), given.lastIndexOf('\\')) + 1);
	const short = shortened(last.toWellFormed().replaceAll(UNSAFE, '_'));
	const name = short.replaceAll(/^[\s.]+|[\s.]+$/g, '').replace(/^-/, '_');
	return DEVICE.test(name) ? shortened(`_${name}`) : name || 'file';
}

/** Keeps the extension. */
function shortened(name: string): string {
	const encoder = new TextEncoder();
	const fitting = (text: string, bytes: number) =>
		text.slice(0, encoder.encodeInto(text, new Uint8Array(bytes)).read);
	if (fitting(name, NAME_BYTES_MAX) === name) return name;
	const extension = /\.[a-z\d]{1,10}$/i.exec(name.slice(-11))?.[0] ?? '';
	return fitting(name, NAME_BYTES_MAX - extension.length) + extension;
}

/** Returns the media type of a `Content-Type`; that of unknown bytes if it has none. */
export function safeFileType(given: string | undefined): string {
	const type = given?.split(';', 1)[0]?.trim().toLowerCase() ?? '';
	return MEDIA_TYPE.test(type) ? type : binaryType;
}

/** The type under which a file leaves the app. */
export function servedType(given: string): string {
	const type = safeFileType(given);
	return ACTIVE.test(type) ? binaryType : type;
}

export function acceptsType({ types }: FileRules, type: string): boolean {
	const family = `${type.split('/', 1)[0]}/*`;
	return types === undefined || types.includes(type) || types.includes(family);
}

/** @throws {TypeError} */
export function checkFileRules({ maxBytes, types }: FileRules): void {
	if (!(Number.isInteger(maxBytes) && maxBytes >= 1 && maxBytes <= 50e9))
		throw new TypeError(`maxBytes is ${maxBytes}, but must be 1 to 50_000_000_000.`);
	const isType = (type: string) => MEDIA_TYPE.test(String(type).replace(/\/\*$/, '/any'));
	if (types === undefined || (Array.isArray(types) && types.length > 0 && types.every(isType)))
		return;
	throw new TypeError(
		"types must list media types in lower case, such as 'image/png' or 'image/*'.",
	);
}

/**
 * The headers that describe a file to a browser (RFC 6266).
 *
 * @param inline Whether the browser may show it, which it does only for a passive type.
 */
export function fileHeaders(
	file: { readonly name: string; readonly type: string },
	inline: boolean,
): Record<'content-type' | 'content-disposition', string> {
	const type = servedType(file.type);
	const name = safeFileName(file.name);
	const ascii = name.replaceAll(/[^\w .()+,=@-]/gu, '_');
	const encoded = encodeURIComponent(name).replaceAll(
		/['()]/g,
		(character) => `%${character.charCodeAt(0).toString(16)}`,
	);
	const disposition = inline && PASSIVE.test(type) ? 'inline' : 'attachment';
	return {
		'content-type': type,
		'content-disposition': `${disposition}; filename="${ascii}"; filename*=UTF-8''${encoded}`,
	};
}
