import {
	type DescriptorProto,
	type EnumDescriptorProto,
	type FieldDescriptorProto,
	type FileDescriptorProto,
	FieldDescriptorProto_Label as Label,
	type ServiceDescriptorProto,
	FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt';
import { type Contract, FlotillaError } from 'flotilla';
import type { ContractsLock } from 'flotilla/internal';
import { reachableOperations } from '../pipeline/operation-pipeline.ts';
import { describeServices } from './descriptors.ts';
import { grpcService } from './grpc-service.ts';

/**
 * The text of a `.proto` file with the service that a gateway makes of a contract.
 *
 * @param lock Has the numbers of the fields.
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: its messages are in several packages, which one file cannot hold.
 */
export function protoFileOf(contract: Contract, lock: ContractsLock | undefined): string {
	const files = describeServices([grpcService(contract, reachableOperations(contract), lock)]);
	const [file, other] = files.filter((one) => one.package !== 'google.protobuf') as [
		FileDescriptorProto,
		FileDescriptorProto?,
	];
	if (other !== undefined) {
		const message = `The contract '${contract.name}' has messages of the packages ${file.package} and ${other.package}, but a .proto file has one. Use the files from which it was imported.`;
		throw new FlotillaError('FLOTILLA_CONTRACT_INVALID', message);
	}
	const paragraphs = [
		['syntax = "proto3";'],
		file.package === '' ? [] : [`package ${file.package};`],
		file.dependency.toSorted().map((path) => `import "${path}";`),
		...file.service.map(serviceLines),
		...file.messageType.map(messageLines),
		...file.enumType.map(enumLines),
	];
	return paragraphs
		.filter((lines) => lines.length > 0)
		.map((lines) => `${lines.join('\n')}\n`)
		.join('\n');
}

function block(head: string, lines: readonly string[]): readonly string[] {
	return lines.length === 0
		? [`${head} {}`]
		: [`${head} {`, ...lines.map((line) => `  ${line}`), '}'];
}

function serviceLines(service: ServiceDescriptorProto): readonly string[] {
	const lines = service.method.flatMap(
		({ name, inputType, outputType, serverStreaming, options }) => {
			const head = `rpc ${name}(${inputType}) returns (${serverStreaming ? 'stream ' : ''}${outputType})`;
			return options?.deprecated ? block(head, ['option deprecated = true;']) : `${head};`;
		},
	);
	return block(`service ${service.name}`, lines);
}

function enumLines({ name, value, options }: EnumDescriptorProto): readonly string[] {
	const aliases = options?.allowAlias ? ['option allow_alias = true;'] : [];
	return block(`enum ${name}`, [...aliases, ...value.map((one) => `${one.name} = ${one.number};`)]);
}

function messageLines(message: DescriptorProto): readonly string[] {
	const groups = Map.groupBy(message.field, (field) =>
		Object.hasOwn(field, 'oneofIndex') && !field.proto3Optional
			? message.oneofDecl[field.oneofIndex]
			: undefined,
	);
	const fields = [...groups].flatMap(([oneof, members]) => {
		const lines = members.map((field) => fieldLine(field, message));
		return oneof === undefined ? lines : block(`oneof ${oneof.name}`, lines);
	});
	const nested = message.nestedType.filter(({ options }) => !options?.mapEntry);
	return block(`message ${message.name}`, [
		...fields,
		...nested.flatMap(messageLines),
		...message.enumType.flatMap(enumLines),
	]);
}

function fieldLine(field: FieldDescriptorProto, message: DescriptorProto): string {
	const { name, jsonName, number, typeName, label, proto3Optional } = field;
	const entry = message.nestedType.find(
		(one) => one.options?.mapEntry && typeName.endsWith(`.${message.name}.${one.name}`),
	);
	const prefix = label === Label.REPEATED ? 'repeated ' : proto3Optional ? 'optional ' : '';
	const type =
		entry === undefined ? prefix + typeOf(field) : `map<${entry.field.map(typeOf).join(', ')}>`;
	const usual = name.replaceAll(/_+(.?)/g, (_, letter: string) => letter.toUpperCase());
	return `${type} ${name} = ${number}${jsonName === usual ? '' : ` [json_name = ${JSON.stringify(jsonName)}]`};`;
}

function typeOf({ type, typeName }: FieldDescriptorProto): string {
	return typeName || Type[type].toLowerCase();
}
