/** Reads the lines of JSON files that users give to the command line or the console. */
package io.keelmq.client.json;
