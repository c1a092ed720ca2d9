import { codeOf } from 'flotilla/internal/sql';
import { Latest } from '../kernel/collections.ts';
import { limits } from '../limits.ts';
import type { SimulatedSqlite } from './simulated-sqlite.ts';

/** The content of a new database after some scripts. */
interface Template {
	readonly scripts: readonly string[];
	readonly image: Uint8Array;
}

/** Shared by all runs of this thread. */
const templates = new Latest<Template>(limits.databaseTemplates);

/** An image lacks settings, temporary and attached tables, the buffers of virtual ones, and the violations that a commit would reject. */
const CONNECTION_STATE = ['pragma', 'attach', 'temp', 'temporary', 'virtual', 'deferred'];

function hasConnectionState(script: string): boolean {
	return codeOf(script, 'sqlite').some(({ value }) =>
		CONNECTION_STATE.includes(value.toLowerCase()),
	);
}

/**
 * The scripts with which a transaction begins on an empty database. Every run of an app sends the same ones, so later runs
 * skip them and copy their result, like `create database … template` in PostgreSQL. Clients see no difference.
 */
export class FirstMigrations {
	readonly #sqlite: SimulatedSqlite;
	readonly #run: (script: string) => void;
	readonly #scripts: string[] = [];
	readonly #skipped: string[] = [];
	/** The templates that begin with the scripts so far. */
	#candidates = templates.items;
	#isReusable = true;

	/** @param run Runs a script in the open transaction of `sqlite`. */
	constructor(sqlite: SimulatedSqlite, run: (script: string) => void) {
		this.#sqlite = sqlite;
		this.#run = run;
	}

	/** Runs a script, unless a template shows that it would succeed. Throws its error. */
	add(script: string): void {
		const index = this.#scripts.push(script) - 1;
		this.#candidates = this.#candidates.filter(({ scripts }) => scripts[index] === script);
		this.#skipped.push(script);
		if (this.#candidates.length === 0) this.catchUp();
	}

	/** Runs the skipped scripts. */
	catchUp(): void {
		for (const script of this.#skipped.splice(0)) {
			const { impureCalls } = this.#sqlite;
			this.#run(script);
			if (this.#sqlite.impureCalls > impureCalls || hasConnectionState(script))
				this.#isReusable = false;
		}
	}

	/**
	 * Returns the image on which the transaction continues, also in the first run, so that all runs take the same path.
	 * If there is none, all scripts have run.
	 */
	finish(): Uint8Array | undefined {
		const known = this.#candidates.find(({ scripts }) => scripts.length === this.#scripts.length);
		if (known !== undefined) return known.image;
		this.catchUp();
		const image = this.#isReusable ? this.#sqlite.serialize() : undefined;
		if (image === undefined || image.length > limits.databaseTemplateBytes) return undefined;
		templates.add({ scripts: this.#scripts, image });
		return image;
	}
}
