export interface LoadOptions {
	/** Source texts that replace files on disk, by file URL. For planted bugs. */
	readonly replacements?: ReadonlyMap<string, string>;
	/**
	 * Whether each incarnation also gets its own copies of the platform's modules. They have no state
	 * between processes, so the result is the same, only slower. Default: `false`, so incarnations
	 * share the platform, or one copy of it for each set of replacements that changes it.
	 */
	readonly ownPlatform?: boolean;
	/**
	 * Installed packages of which each incarnation gets its own copy, besides those that are known to
	 * keep random state between calls. Default: none.
	 */
	readonly ownPackages?: readonly string[] | undefined;
	/** The URLs of directories with versions of one project. Each uses its own workspaces. */
	readonly checkouts?: readonly string[];
}
