# frozen_string_literal: true

# A fork would lose this thread, so the adapter falls back to the whole command.
Thread.new { sleep }
