/** A handle of the platform, without its types. */
export type Members = Readonly<Record<string, unknown>>;

export type Method = (...values: readonly unknown[]) => unknown;
