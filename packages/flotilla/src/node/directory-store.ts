import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Disk } from '../host/disk.ts';
import type { ObjectStore } from '../host/object-store.ts';

/** Keeps each object as a file below a directory, which is a path or a `file:` URL. */
export function directoryStore(disk: Disk, directory: string): ObjectStore {
	const root = /^file:/i.test(directory) ? fileURLToPath(directory) : directory;
	return {
		async write(object, { bytes, offset, isLast }) {
			const path = join(root, object);
			if (offset === 0) await disk.makeDirectory(dirname(path));
			const file = await disk.open(path, { create: offset === 0, mode: 0o600 });
			try {
				// A retried part is there already.
				if ((await file.sizeBytes()) === offset) await file.append(bytes);
				if ((await file.sizeBytes()) !== offset + bytes.length)
					throw new FlotillaError(
						'FLOTILLA_DISK_FAILED',
						`${path} has lost a part, or has one twice.`,
					);
				// The next part may come through another machine, or after a power loss.
				await file.sync();
			} finally {
				await file.close();
			}
			if (isLast) await disk.syncDirectory(dirname(path));
			return '';
		},
		async read(object, offset, length) {
			const file = await disk.open(join(root, object)).catch((error: Error) => {
				if ((error.cause as { readonly code?: string } | undefined)?.code !== 'ENOENT') throw error;
				return undefined;
			});
			try {
				return file && [await file.read(offset, length)];
			} finally {
				await file?.close();
			}
		},
		async remove(object) {
			const path = join(root, object);
			await disk.makeDirectory(dirname(path));
			await disk.remove(path);
			await disk.syncDirectory(dirname(path));
		},
	};
}
