# frozen_string_literal: true

module AtollAdapter
  # Runs a trial in a copy of the process, so that it leaves no state for the next one.
  module Fork
    LOG_LENGTH_MAX = 50_000
    POLL_SECONDS = 1
    # Linux's values; Ruby's fcntl library is a gem, and lacks most of them.
    F_SETFL = 4
    F_SETOWN = 8
    F_SETSIG = 10
    O_ASYNC = 0o20000

    class << self
      # @yieldreturn [Hash] a result of the runner protocol
      # @return [Hash] that result with the output, or a failure if the copy ended without one
      def run
        with_file do |log|
          with_file do |result|
            status = run_child(log) { result.write(Text.json(yield)) }
            read_result(result, status).merge(log: tail(log))
          end
        end
      end

      private

      def with_file
        File.open(File.join(WORK, "ruby-#{Process.pid}"), 'a+b') do |file|
          File.unlink(file.path)
          file.sync = true
          yield file
        end
      end

      def run_child(log)
        IO.pipe do |reader, writer|
          pid = fork do
            skip_inherited_exit_handlers
            end_with_parent(reader, writer)
            capture_output(log)
            yield
          end
          wait(pid)
        end
      end

      # Handlers run in reverse order, so those that the trial adds still run.
      def skip_inherited_exit_handlers
        pid = Process.pid
        at_exit { exit!(0) if Process.pid == pid }
      end

      # The kernel sends the signal when the parent's end of the pipe closes.
      def end_with_parent(reader, writer)
        reader.fcntl(F_SETOWN, Process.pid)
        reader.fcntl(F_SETSIG, Signal.list['KILL'])
        reader.fcntl(F_SETFL, O_ASYNC)
        writer.close
      end

      # Reopening STDOUT itself would change its class and encoding.
      def capture_output(log)
        [1, 2].each { |number| IO.for_fd(number, autoclose: false).reopen(log).autoclose = false }
        $stdout.sync = true
      end

      def wait(pid)
        waiter = Process.detach(pid)
        Explorer.exit_if_gone until waiter.join(POLL_SECONDS)
        waiter.value
      end

      def read_result(file, status)
        file.rewind
        JSON.parse(file.read, symbolize_names: true)
      rescue JSON::ParserError
        cause = status&.signaled? ? "was killed by signal #{status.termsig}" : 'exited'
        { failure: { message: "the process #{cause} during the test", isRaisedByProgram: true } }
      end

      def tail(file)
        file.seek([file.size - LOG_LENGTH_MAX, 0].max)
        Text.clean(file.read(LOG_LENGTH_MAX) || '', LOG_LENGTH_MAX)
      end
    end
  end
end
