import type { Disk } from './disk.ts';

/**
 * Writes a small file atomically: after a crash it is complete or absent.
 *
 * @param content A function gets the path of the new, empty file.
 * @param mode Permission bits, such as 0o600.
 * @param extension Of the temporary file. Processes that write the same file at once need one each.
 */
export async function writeWhole(
	disk: Disk,
	directory: string,
	name: string,
	content: string | Uint8Array | ((path: string) => Promise<string>),
	mode: number,
	extension = 'new',
): Promise<void> {
	const temporary = `${directory}/${name}.${extension}`;
	await disk.remove(temporary);
	const file = await disk.open(temporary, { create: true, mode });
	try {
		const data = typeof content === 'function' ? await content(temporary) : content;
		await file.append(typeof data === 'string' ? new TextEncoder().encode(data) : data);
		await file.sync();
	} finally {
		await file.close();
	}
	await disk.rename(temporary, `${directory}/${name}`);
	await disk.syncDirectory(directory);
}

/** Reads a small file; `undefined` when it does not exist. */
export async function readWhole(
	disk: Disk,
	directory: string,
	name: string,
): Promise<string | undefined> {
	if (!(await disk.list(directory))?.includes(name)) return undefined;
	return new TextDecoder().decode(await readBytes(disk, `${directory}/${name}`));
}

/** Reads a file that exists and fits into memory. */
export async function readBytes(disk: Disk, path: string): Promise<Uint8Array> {
	const file = await disk.open(path);
	try {
		return await file.read(0, await file.sizeBytes());
	} finally {
		await file.close();
	}
}
