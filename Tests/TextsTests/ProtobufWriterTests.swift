import Testing
import Texts

@Suite("Writing Protocol Buffers")
struct ProtobufWriterTests {
    @Test("a zero is written only if it is explicit, and a negative number takes ten bytes")
    func integers() {
        var message = ProtobufWriter()
        message.add(1, integer: 0)
        message.add(1, integer: 150)
        message.add(20, explicit: 0)
        #expect(message.bytes == [0x08, 0x96, 0x01, 0xA0, 0x01, 0x00])
        #expect(ProtobufWriter.varint(-1) == [UInt8](repeating: 0xFF, count: 9) + [1])
    }

    @Test("numbers of a fixed width are little-endian")
    func floats() {
        var message = ProtobufWriter()
        message.add(2, float: 1)
        message.add(1, double: -2)
        #expect(message.bytes == [0x15, 0, 0, 0x80, 0x3F, 0x09, 0, 0, 0, 0, 0, 0, 0, 0xC0])
        #expect(ProtobufWriter.packed(floats: [1, -2]) == [0, 0, 0x80, 0x3F, 0, 0, 0, 0xC0])
    }
}
