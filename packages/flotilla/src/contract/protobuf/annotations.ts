/** The keywords by which a JSON Schema fixes its encoding in Protocol Buffers. Without them, its type and the lock decide. */
export interface ProtobufAnnotations {
	/** The full name of the message of an object. */
	readonly 'x-protobuf-message'?: string;
	/** The declaration of a property. */
	readonly 'x-protobuf-field'?: {
		readonly number: number;
		readonly name?: string;
		readonly oneof?: string;
	};
	/** A scalar or well-known type: `sint64`, `google.protobuf.Timestamp`. */
	readonly 'x-protobuf-type'?: string;
	readonly 'x-protobuf-enum'?: {
		readonly name: string;
		readonly values: Readonly<Record<string, number>>;
	};
	/** The type of the keys of a record, if they are no strings. */
	readonly 'x-protobuf-key'?: string;
}

/** Reads the annotations of a schema, which may also be a boolean or absent. */
export function protobufAnnotationsOf(schema: unknown): ProtobufAnnotations {
	return (schema ?? {}) as ProtobufAnnotations;
}

/** The scalar type in each wrapper message of `google.protobuf`. */
export const wrappedScalars = {
	BoolValue: 'bool',
	BytesValue: 'bytes',
	DoubleValue: 'double',
	FloatValue: 'float',
	Int32Value: 'int32',
	Int64Value: 'int64',
	StringValue: 'string',
	UInt32Value: 'uint32',
	UInt64Value: 'uint64',
} as const;

/** The usual name of a field in a `.proto` file: `page_size` for `pageSize`. */
export function protoFieldName(name: string): string {
	return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
