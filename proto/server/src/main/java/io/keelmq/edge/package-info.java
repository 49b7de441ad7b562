/**
 * What every call to a broker or name server passes before its service. It runs on the event loops
 * of gRPC.
 */
package io.keelmq.edge;
