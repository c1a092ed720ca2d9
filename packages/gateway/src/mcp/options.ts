/** The tools that a gateway offers to models by the Model Context Protocol. */
export interface McpOptions {
	/**
	 * The operations that become tools, at least one: `orders.place`, or `orders@2/place` if several versions have it. Each needs
	 * `auth`, and one result without secret fields or cookies.
	 */
	readonly operations: readonly string[];
	/** Tells a model how to use the tools together. Default: none. */
	readonly instructions?: string;
}
