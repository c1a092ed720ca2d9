/**
 * Locks and elections of Flotilla on ZooKeeper.
 *
 * @module
 */

export { type ZooKeeperOptions, zookeeper } from './zookeeper.ts';
