// Package bus has what the adapters of all message buses share. It knows no broker.
package bus
