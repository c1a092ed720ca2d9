import type { Databases } from 'flotilla/engine';

/** An engine with an empty database. */
export interface EngineUnderTest {
	readonly databases: Databases;
	/** A directory for files that services store beside their databases. */
	readonly dataDir: string;
	/** Removes the data. */
	close(): Promise<void>;
}

/** Adds a test, which gets its own engine. */
export type Register = (
	title: string,
	scenario: (engine: EngineUnderTest) => Promise<void>,
) => void;
