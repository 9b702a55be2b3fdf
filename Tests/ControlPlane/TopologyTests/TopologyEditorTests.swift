import Testing
import Topology

@Suite("Editing a topology's regions") struct TopologyEditorTests {
    private static let file = Array(
        """
        regions: [us-east-1, {name: eu-west-1, nodes: 4}, moon]
        default-region: moon
        network:
          latency: aws
          round-trip: {moon: {us-east-1: 2s}, eu-west-1: {moon: 3s}}
          links:
            - {from: moon, to: us-east-1, loss: 1%}
            - {from: us-east-1, to: eu-west-1, latency: 90ms}
        clocks: {moon: {offset: +1s}, moon-b: {offset: +2s}, eu-west-1: {offset: +3s}}
        global-endpoint: {order: [moon, eu-west-1], weights: {moon: 2, us-east-1: 3}}
        """.utf8
    )

    private func read(_ text: String) throws -> Topology {
        try Topology(yaml: Array(text.utf8), path: "t.yaml")
    }

    @Test("a removal drops every setting of the region, and keeps all others") func removes() throws
    {
        var editor = try #require(TopologyEditor(Self.file))
        editor.removeRegion("moon", nodes: ["moon-a", "moon-b", "moon-c"])
        let expected = """
            regions: [us-east-1, {name: eu-west-1, nodes: 4}]
            network: {links: [{from: us-east-1, to: eu-west-1, latency: 90ms}]}
            clocks: {eu-west-1: {offset: +3s}}
            global-endpoint: {order: [eu-west-1], weights: {us-east-1: 3}}
            """
        #expect(try self.read(editor.text) == self.read(expected))
    }

    @Test("a round trip applies only to the new region") func adds() throws {
        var editor = try #require(TopologyEditor(Array("regions: [us-east-1, eu-west-1]".utf8)))
        editor.addRegion("moon", nodes: 4, roundTrip: "2s")
        let expected = """
            regions: [us-east-1, eu-west-1, {name: moon, nodes: 4}]
            network: {latency: aws, round-trip: {moon: {us-east-1: 2s, eu-west-1: 2s}}}
            """
        #expect(try self.read(editor.text) == self.read(expected))
    }

    @Test("a copy remembers its original through several edits") func origin() throws {
        var first = try #require(TopologyEditor(Self.file))
        first.addRegion("mars", nodes: 3, roundTrip: "9s")
        var second = try #require(TopologyEditor(Array(first.text.utf8)))
        second.removeRegion("mars", nodes: [])
        let copy = Array(second.text.utf8)
        #expect(TopologyEditor.isEditedCopy(copy, of: Self.file))
        #expect(!TopologyEditor.isEditedCopy(copy, of: Self.file + "\n".utf8))
        #expect(!TopologyEditor.isEditedCopy(Self.file, of: Self.file))
    }
}
