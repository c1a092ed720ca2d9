/** The bounds of every gRPC server. */
export const grpcLimits = {
	/** Bytes of the message of a gRPC error; a longer one is truncated. Many clients accept only 8 KiB of metadata. */
	errorMessageBytes: 512,
	/** Bytes of the details of a gRPC error; those that do not fit are omitted. */
	errorDetailsBytes: 3_072,
} as const;
