import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A temporary directory of secrets, with the layout and the updates of a volume in Kubernetes. */
export class SecretVolume implements Disposable {
	readonly path: string = mkdtempSync(join(tmpdir(), 'flotilla-secrets-'));

	constructor(files: Readonly<Record<string, string>>) {
		this.swap(files);
		for (const name of Object.keys(files)) symlinkSync(`..data/${name}`, join(this.path, name));
	}

	/** Replaces all files at once. */
	swap(files: Readonly<Record<string, string>>): void {
		const version = mkdtempSync(join(this.path, '..version-'));
		for (const [name, text] of Object.entries(files)) writeFileSync(join(version, name), text);
		symlinkSync(version, join(this.path, '..data_tmp'));
		renameSync(join(this.path, '..data_tmp'), join(this.path, '..data'));
	}

	/** Writes one file in place. */
	write(name: string, text: string): void {
		writeFileSync(join(this.path, name), text);
	}

	setting(name: string): string {
		return `file:${this.path}/${name}`;
	}

	[Symbol.dispose](): void {
		rmSync(this.path, { recursive: true });
	}
}
